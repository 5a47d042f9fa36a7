#include "security/aws/service.h"

#include <fmt/format.h>

#include <pugixml.hpp>

#include "security/web/json_text.h"

namespace millrace::aws {

std::string service_host(std::string_view service, std::string_view region) {
  const char* domain = "amazonaws.com";
  if (region.starts_with("cn-")) domain = "amazonaws.com.cn";
  if (region.starts_with("eusc-")) domain = "amazonaws.eu";
  return fmt::format("{}.{}.{}", service, region, domain);
}

ServiceError ServiceError::from(const web::UrlResponse& response) {
  pugi::xml_document document;
  document.load_buffer(response.body.data(), response.body.size());
  pugi::xml_node error = document.child("Error");
  if (!error) error = document.child("ErrorResponse").child("Error");
  const auto field = [&](const char* name, const std::string& header = "") {
    const auto found = response.headers.find(header);
    return web::printable(found != response.headers.end() ? found->second
                                                          : error.child_value(name));
  };
  return {response.status, field("Code"), field("Message"), field("Region", "x-amz-bucket-region"),
          field("RequestId", "x-amz-request-id")};
}

bool ServiceError::is_throttling() const {
  return status == 429 || status == 503 || code == "SlowDown" || code == "RequestLimitExceeded" ||
         code.find("Throttl") != std::string::npos;
}

bool ServiceError::is_transient() const {
  return is_throttling() || status == 408 || (status >= 500 && status != 501) ||
         code == "IDPCommunicationError";
}

std::string ServiceError::describe() const {
  std::string text = fmt::format("HTTP status {}", status);
  if (!code.empty()) text += ", " + code;
  if (!message.empty()) text += fmt::format(" ({})", message);
  if (!request_id.empty()) text += ", request id " + request_id;
  return text;
}

}  // namespace millrace::aws
