#include "broker/handlers/10007_manage_maintenance.h"

#include <fmt/format.h>

#include "broker/handler_support/simple_controller_request.h"
#include "proto/kafka/codec/maintenance_action.h"

namespace millrace::broker {
namespace {

using kafka::MaintenanceAction;
using kafka::ManageMaintenanceResponse;

void reply_with_turn(HandlerContext& context, const Call& call) {
  ManageMaintenanceResponse response;
  response.error_message.reset();
  if (const auto& turn = context.metadata().image().subject<controller::MaintenanceImage>().turn)
    response.turns.push_back({turn->node, turn->grant,
                              std::max<std::int64_t>(0, context.now().wall - turn->since),
                              turn->reason, turn->is_forced});
  context.reply(call, response);
}

class PendingAlterMaintenance final : public ControllerRequest {
 public:
  PendingAlterMaintenance(Call call, NodeId node, std::string action)
      : ControllerRequest(std::move(call)), node_(node), action_(std::move(action)) {}

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    if (result.error)
      return refuse<ManageMaintenanceResponse>(context, call_, to_kafka(result.error->code),
                                               result.error->message);
    context.access(call_).audit_action(Operation::kAlter, "Node:" + to_string(node_), action_);
    reply_with_turn(context, call_);
  }

 private:
  const NodeId node_;
  const std::string action_;
};

}  // namespace

void start_manage_maintenance(HandlerContext& context, Call call,
                              kafka::ManageMaintenanceRequest request) {
  using Response = ManageMaintenanceResponse;
  using Action = controller::AlterMaintenance::Action;
  const auto action = static_cast<MaintenanceAction>(request.action);
  if (action == MaintenanceAction::kDescribe) {
    if (context.access(call).cluster(Operation::kDescribe)) return reply_with_turn(context, call);
    return refuse<Response>(context, call, kafka::KafkaError::kClusterAuthorizationFailed,
                            "not allowed to describe the cluster");
  }
  if (!check_alters_this_cluster<Response>(context, call)) return;
  const bool begins = action == MaintenanceAction::kBegin;
  if (!begins && action != MaintenanceAction::kEnd)
    return refuse<Response>(context, call, kafka::KafkaError::kInvalidRequest,
                            fmt::format("there is no action {}", request.action));
  if (context.metadata().image().version_level() < controller::kMaintenanceVersion)
    return refuse<Response>(context, call, kafka::KafkaError::kUnsupportedVersion,
                            "turns for maintenance need millrace.version 6; when all nodes are "
                            "upgraded, run: millrace feature raise millrace.version");
  auto pending = std::make_unique<PendingAlterMaintenance>(
      call, request.node_id,
      fmt::format("maintenance {}{}", begins ? "begin" : "end",
                  request.is_forced ? " --force" : ""));
  controller::AlterMaintenance command{begins ? Action::kBegin : Action::kEnd,
                                       {request.node_id, request.grant, context.now().wall,
                                        std::move(request.reason), request.is_forced},
                                       request.accepts_downtime};
  submit_and_wait(context, std::move(pending), controller::Command{std::move(command)},
                  request.timeout_ms);
}

}  // namespace millrace::broker
