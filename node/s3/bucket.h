#pragma once

#include "node/s3/s3_client.h"

namespace millrace::node {

/// The node's bucket, with the credentials that its environment names. Any thread.
class Bucket {
 public:
  /// `clock` outlives this object.
  Bucket(const S3Location& location, const Clock& clock, std::uint64_t random_seed);

  [[nodiscard]] S3Client& client() { return client_; }

 private:
  CredentialCache credentials_;
  S3Client client_;
};

}  // namespace millrace::node
