#pragma once

#include <string>

#include "base/result.h"

namespace millrace::node {

/// The values of millrace.s3.addressing, .encryption and .kms.key.id.
struct S3Options {
  std::string addressing = "auto";
  std::string encryption{};  // empty: the bucket's default
  std::string kms_key_id{};
};

/// A prefix in a bucket, and where its requests go.
struct S3Location {
  std::string bucket;
  std::string prefix;  // empty, or with a slash at its end
  std::string region;
  bool has_tls = true;
  std::string host{};         // with the port, unless that is the default
  std::string bucket_path{};  // "/BUCKET"; empty if the host names the bucket
  S3Options options{};

  /// `url` is s3://BUCKET or s3://BUCKET/PREFIX. `endpoint` is empty for AWS; another server needs
  /// no region. Errors: kInvalidConfig.
  static Result<S3Location> parse(const std::string& url, const std::string& region,
                                  const std::string& endpoint, const S3Options& options = {});

  /// Errors: kInvalidArgument if the key is too long for S3, or has a part that servers and proxies
  /// would rewrite.
  [[nodiscard]] Status check_name(const std::string& name) const;
};

}  // namespace millrace::node
