#include "broker/handlers/49_alter_client_quotas.h"

namespace millrace::broker {

void start_alter_client_quotas(HandlerContext& context, Call call,
                               kafka::AlterClientQuotasRequest request) {
  const bool is_allowed = context.access(call).cluster(Operation::kAlterConfigs);
  kafka::AlterClientQuotasResponse response;
  for (auto& entry : request.entries) {
    auto& result = response.entries.emplace_back();
    result.error_code = is_allowed ? kafka::KafkaError::kInvalidRequest
                                   : kafka::KafkaError::kClusterAuthorizationFailed;
    result.error_message = is_allowed ? "quotas are not supported yet in this version of Millrace"
                                      : "not allowed to change quotas";
    for (auto& part : entry.entity)
      result.entity.push_back({std::move(part.entity_type), std::move(part.entity_name), {}});
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
