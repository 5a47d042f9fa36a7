#pragma once

#include "security/web/url_request.h"

namespace millrace::aws {

/// Such as sts.eu-west-1.amazonaws.com.
std::string service_host(std::string_view service, std::string_view region);

/// An error response of S3 or STS. The texts are printable, and empty if the response lacks them.
/// Its other fields are left out, since they may repeat the session token.
struct ServiceError {
  long status = 0;
  std::string code;
  std::string message;
  std::string region;  // the right one
  std::string request_id;

  static ServiceError from(const web::UrlResponse& response);
  [[nodiscard]] bool is_throttling() const;
  /// Whether the same request may succeed later.
  [[nodiscard]] bool is_transient() const;
  [[nodiscard]] std::string describe() const;
};

}  // namespace millrace::aws
