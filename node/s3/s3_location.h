#pragma once

#include <string>

#include "base/result.h"

namespace millrace::node {

/// A prefix in a bucket, and where its requests go.
struct S3Location {
  std::string bucket;
  std::string prefix;  // empty, or with a slash at its end
  std::string region;
  bool has_tls = true;
  std::string host{};         // with the port, unless that is the default
  std::string bucket_path{};  // "/BUCKET"; empty if the host names the bucket

  /// `url` is s3://BUCKET or s3://BUCKET/PREFIX. `endpoint` is empty for AWS; another server needs
  /// no region. Errors: kInvalidConfig.
  static Result<S3Location> parse(const std::string& url, const std::string& region,
                                  const std::string& endpoint);

  /// Errors: kInvalidArgument if the key is too long for S3, or has a part that servers and proxies
  /// would rewrite.
  [[nodiscard]] Status check_name(const std::string& name) const;
};

}  // namespace millrace::node
