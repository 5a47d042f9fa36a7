#include "broker/handler_support/share_forwarding.h"

#include "base/utf8.h"
#include "broker/coordination/coordinator_topics.h"
#include "broker/handler_support/internal_topics.h"
#include "broker/requests/controller_request.h"
#include "controller/metadata/codec.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

class PendingShareStateTopic final : public ControllerRequest {
 public:
  PendingShareStateTopic(Call call, WithShareStateTopic then)
      : ControllerRequest(std::move(call)), then_(std::move(then)) {}

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    const Error* const error = error_of(result, 0);
    ShareOutcome outcome;
    if (error != nullptr && error->code != ErrorCode::kTopicAlreadyExists) {
      outcome = {KafkaError::kCoordinatorNotAvailable,
                 fmt::format("{} cannot be created: {}", kShareStateTopic, error->message)};
    }
    std::move(then_)(context, call_, std::move(outcome));
  }

 private:
  WithShareStateTopic then_;
};

}  // namespace

ShareOutcome check_share_group(HandlerContext& context, const Call& call, Operation operation,
                               const std::string& group_id) {
  if (!context.metadata().image().features().contains(controller::kShareFeature)) {
    return {KafkaError::kUnsupportedVersion,
            "this cluster does not allow share groups yet; an operator allows them with: millrace "
            "feature raise share.version"};
  }
  if (!context.access(call).group(operation, group_id))
    return {KafkaError::kGroupAuthorizationFailed, "not allowed to use this group"};
  return {};
}

ShareOutcome check_share_member(const std::string& group_id, const std::string& member_id) {
  if (group_id.empty() || group_id.size() > kGroupNameBytesMax || !is_utf8(group_id)) {
    return {KafkaError::kInvalidRequest,
            fmt::format("a group id has 1 to {} bytes of UTF-8", kGroupNameBytesMax)};
  }
  if (member_id.empty() || member_id.size() > kShareMemberIdBytesMax || !is_utf8(member_id)) {
    return {KafkaError::kInvalidRequest,
            fmt::format("a member id has 1 to {} bytes of UTF-8", kShareMemberIdBytesMax)};
  }
  return {};
}

ShareOutcome explain_share_error(KafkaError error) {
  if (error == KafkaError::kNonEmptyGroup) return {error, "the group has members; stop them first"};
  if (error == KafkaError::kGroupIdNotFound) return {error, "there is no share group with this id"};
  return {error};
}

void with_share_state_topic(HandlerContext& context, Call call, WithShareStateTopic then) {
  if (context.metadata().image().topic(std::string_view(kShareStateTopic)) != nullptr)
    return std::move(then)(context, std::move(call), {});
  submit_and_wait(context,
                  std::make_unique<PendingShareStateTopic>(std::move(call), std::move(then)),
                  controller::Command{share_state_topic(context.metadata())}, kCommandTimeoutMs);
}

}  // namespace millrace::broker
