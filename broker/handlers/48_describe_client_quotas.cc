#include "broker/handlers/48_describe_client_quotas.h"

namespace millrace::broker {

void start_describe_client_quotas(HandlerContext& context, Call call,
                                  kafka::DescribeClientQuotasRequest /*request*/) {
  kafka::DescribeClientQuotasResponse response;
  response.entries.emplace();
  if (!context.access(call).cluster(Operation::kDescribeConfigs)) {
    response.error_code = kafka::KafkaError::kClusterAuthorizationFailed;
    response.error_message = "not allowed to see quotas";
    response.entries.reset();
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
