#pragma once

#include "base/version.h"
#include "proto/kafka/messages/api_versions.h"

namespace millrace::cli {

/// The command's ApiVersions request. It names the client software from version 3 on.
inline kafka::ApiVersionsRequest api_versions_request(std::int16_t version) {
  kafka::ApiVersionsRequest request;
  if (version >= 3) {
    request.client_software_name = "millrace";
    request.client_software_version = program_version();
  }
  return request;
}

}  // namespace millrace::cli
