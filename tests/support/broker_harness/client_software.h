#pragma once

#include <string>
#include <utility>

#include "proto/kafka/messages/api_versions.h"
#include "tests/support/broker_harness/broker_harness.h"

namespace millrace::sim {

/// Reports the client's software (KIP-511) on the connection that ask() uses.
inline void identify_as(BrokerHarness& broker, std::string name, std::string version) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = std::move(name);
  request.client_software_version = std::move(version);
  broker.ask<kafka::ApiVersionsResponse>(3, request);
}

}  // namespace millrace::sim
