#include "broker/handlers/45_alter_partition_reassignments.h"

#include "broker/requests/controller_request.h"
#include "controller/metadata/version_feature.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

class PendingReassignment final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  kafka::AlterPartitionReassignmentsResponse response;

  /// Items of the command are the partitions in the order of the request.
  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    std::size_t item = 0;
    for (auto& topic : response.responses) {
      for (auto& partition : topic.partitions) {
        const Error* const error = error_of(result, item++);
        if (error == nullptr) continue;
        partition.error_code = to_kafka(error->code);
        partition.error_message = error->message;
      }
    }
    context.reply(call_, response);
  }
};

}  // namespace

void start_alter_partition_reassignments(HandlerContext& context, Call call,
                                         kafka::AlterPartitionReassignmentsRequest request) {
  auto moving = std::make_unique<PendingReassignment>(call);
  moving->response.allow_replication_factor_change = request.allow_replication_factor_change;
  if (!context.access(call).cluster(Operation::kAlter)) {
    moving->response.error_code = KafkaError::kClusterAuthorizationFailed;
    moving->response.error_message = "not allowed to alter the cluster";
    return context.reply(call, moving->response);
  }
  // An older controller could not even decode the command.
  if (request.throttle >= 0 &&
      context.metadata().image().version_level() < controller::kReassignmentThrottleVersion) {
    moving->response.error_code = KafkaError::kUnsupportedVersion;
    moving->response.error_message =
        "a throttle needs millrace.version 5; see millrace feature raise";
    return context.reply(call, moving->response);
  }
  controller::MovePartitions command;
  if (request.throttle >= 0) command.throttle = request.throttle;
  command.may_change_factor = request.allow_replication_factor_change;
  for (auto& topic : request.topics) {
    auto& answer = moving->response.responses.emplace_back();
    answer.name = topic.name;
    for (auto& partition : topic.partitions) {
      answer.partitions.emplace_back().partition_index = partition.partition_index;
      command.partitions.push_back(
          {topic.name, partition.partition_index, std::move(partition.replicas)});
    }
  }
  if (command.partitions.empty()) return context.reply(call, moving->response);
  submit_and_wait(context, std::move(moving), controller::Command{std::move(command)},
                  request.timeout_ms);
}

}  // namespace millrace::broker
