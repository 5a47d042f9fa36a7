#include "broker/handlers/64_unregister_broker.h"

#include "broker/handler_support/simple_controller_request.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::UnregisterBrokerResponse;

KafkaError broker_error(ErrorCode code) {
  return code == ErrorCode::kNotFound ? KafkaError::kBrokerIdNotRegistered : to_kafka(code);
}

}  // namespace

void start_unregister_broker(HandlerContext& context, Call call,
                             kafka::UnregisterBrokerRequest request) {
  if (!check_alters_this_cluster<UnregisterBrokerResponse>(context, call)) return;
  submit_and_wait(
      context,
      std::make_unique<SimpleControllerRequest<UnregisterBrokerResponse>>(call, broker_error),
      controller::Command{controller::UnregisterBroker{request.broker_id}}, kCommandTimeoutMs);
}

}  // namespace millrace::broker
