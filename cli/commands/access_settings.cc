#include "cli/commands/access_settings.h"

#include "cli/commands/config_resource.h"
#include "proto/kafka/messages/describe_configs.h"

namespace millrace::cli {
namespace {

using kafka::DescribeConfigsRequest;
using kafka::DescribeConfigsResponse;

constexpr const char* kAuthorizer = "authorizer.class.name";
constexpr const char* kSuperUsers = "super.users";
constexpr const char* kOpenWithoutAcls = "allow.everyone.if.no.acl.found";

DescribeConfigsRequest access_settings_request(NodeId node) {
  DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kBrokerResource;
  resource.resource_name = to_string(node);
  resource.configuration_keys =
      std::vector<std::string>{kAuthorizer, kSuperUsers, kOpenWithoutAcls};
  return request;
}

}  // namespace

std::map<NodeId, AccessSettings> read_access_settings(Client& client,
                                                      const kafka::MetadataResponse& metadata) {
  std::map<NodeId, AccessSettings> settings;
  for (const auto& broker : metadata.brokers) {
    const auto node = client.advertised_node(metadata, broker.node_id);
    if (!node) continue;
    const auto response = (*node)->ask<DescribeConfigsResponse>(
        [&](std::int16_t) { return access_settings_request(broker.node_id); });
    if (!response || response->results.size() != 1) continue;
    if (response->results[0].error_code != kafka::KafkaError::kNone) continue;
    std::map<std::string, std::string> values;
    for (const auto& config : response->results[0].configs)
      values[config.name] = config.value.value_or("");
    if (!values.contains(kAuthorizer)) continue;
    const bool is_hidden = values.contains(kOpenWithoutAcls) && values[kOpenWithoutAcls].empty();
    settings[broker.node_id] = {values[kAuthorizer], values[kSuperUsers],
                                values[kOpenWithoutAcls] == "true", is_hidden};
  }
  return settings;
}

}  // namespace millrace::cli
