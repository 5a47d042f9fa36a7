#pragma once

#include <optional>
#include <string>
#include <utility>

#include "broker/requests/controller_request.h"

/// Replies with an error, for APIs whose response is only an error code and a message.
namespace millrace::broker {

template <class Response>
void refuse(HandlerContext& context, const Call& call, kafka::KafkaError error,
            std::string message) {
  Response response;
  response.error_code = error;
  response.error_message = std::move(message);
  context.reply(call, response);
}

/// Returns whether the request's cluster id is absent or equals this cluster's id.
inline bool is_this_cluster(HandlerContext& context, const std::optional<std::string>& cluster_id) {
  return !cluster_id || *cluster_id == context.metadata().image().full_cluster_id().to_string();
}

/// Replies with an error and returns false if the client may not alter the cluster, or if the
/// request names another cluster.
template <class Response>
bool check_alters_this_cluster(HandlerContext& context, const Call& call,
                               const std::optional<std::string>& cluster_id = std::nullopt) {
  if (!context.access(call).cluster(Operation::kAlter)) {
    refuse<Response>(context, call, kafka::KafkaError::kClusterAuthorizationFailed,
                     "not allowed to alter the cluster");
    return false;
  }
  if (!is_this_cluster(context, cluster_id)) {
    refuse<Response>(
        context, call, kafka::KafkaError::kInconsistentClusterId,
        fmt::format("this is cluster {}, not {}; check the addresses that you connect to",
                    context.metadata().image().full_cluster_id().to_string(), *cluster_id));
    return false;
  }
  return true;
}

/// A request whose controller command succeeds or fails as a whole. `map_error` converts the
/// command's error to a Kafka error. An API with error codes of its own overrides the default.
template <class Response>
class SimpleControllerRequest final : public ControllerRequest {
 public:
  using ErrorMapper = kafka::KafkaError (*)(ErrorCode);

  explicit SimpleControllerRequest(Call call, ErrorMapper map_error = to_kafka)
      : ControllerRequest(std::move(call)), map_error_(map_error) {}

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    if (result.error) {
      refuse<Response>(context, call_, map_error_(result.error->code), result.error->message);
      return;
    }
    Response response;
    response.error_message.reset();
    context.reply(call_, response);
  }

 private:
  const ErrorMapper map_error_;
};

}  // namespace millrace::broker
