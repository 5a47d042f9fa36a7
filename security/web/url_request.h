#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/clock.h"

namespace millrace::web {

/// The largest response that is read, unless the request names another limit.
inline constexpr std::size_t kDocumentBytesMax = 1 << 20;

/// By their names in lower case.
using Headers = std::map<std::string, std::string>;

struct UrlRequest {
  /// Makes the request a POST, with HTTP basic authentication. Secret.
  struct Form {
    std::string user;
    std::string password;
    std::string body;
  };

  std::string url;
  std::string ca_file{};  // empty: the system's CAs
  Duration timeout = std::chrono::seconds(5);
  std::optional<Form> form{};
  /// Polled at least once a second, if it is set.
  std::function<bool()> is_cancelled = nullptr;
  std::string method = "GET";
  Headers headers{};
  BytesChain body{};  // of a PUT or POST
  std::size_t response_bytes_max = kDocumentBytesMax;
  /// The request fails if it cannot connect, or moves less than 1 KiB a second, for this long. 0:
  /// only `timeout` counts.
  std::chrono::seconds stall_timeout{0};
  bool bypasses_proxy = false;  // that of the variables http_proxy and https_proxy
};

struct UrlResponse {
  long status = 0;  // of HTTP; 200 for a file
  std::string body;
  Headers headers{};
  bool is_too_large = false;  // for response_bytes_max; the body is then incomplete
};

}  // namespace millrace::web
