#include "broker/handlers/10003_describe_client_usage.h"

#include <algorithm>

#include "broker/client_quota.h"
#include "broker/handler_support/simple_controller_request.h"

namespace millrace::broker {

void start_describe_client_usage(HandlerContext& context, Call call,
                                 kafka::DescribeClientUsageRequest request) {
  using Response = kafka::DescribeClientUsageResponse;
  if (!context.access(call).cluster(Operation::kDescribeConfigs)) {
    return refuse<Response>(context, call, kafka::KafkaError::kClusterAuthorizationFailed,
                            "not allowed to see quotas; that needs DescribeConfigs on the cluster");
  }
  Response response;
  response.error_message.reset();
  const auto& top_clients = context.config().top_clients;
  const auto count =
      std::min(kReportedClientsMax, static_cast<std::size_t>(std::max(0, request.clients_max)));
  for (const ClientUsage& client : top_clients ? top_clients(count) : std::vector<ClientUsage>()) {
    auto& described = response.clients.emplace_back();
    described.user = client.user;
    described.client_id = client.client_id;
    for (const controller::QuotaKey key : controller::kClientQuotaKeys) {
      const QuotaUsage& usage = client.by_key[key];
      described.usages.push_back({std::string(name_of(key)), usage.rate, usage.throttled,
                                  usage.quota.value_or(0), usage.rule});
    }
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
