#include "broker/handlers/37_create_partitions.h"

#include "broker/handler_support/mutation_quota.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

class PendingCreatePartitions final : public ControllerRequest {
 public:
  explicit PendingCreatePartitions(const Call& call)
      : ControllerRequest(call), quota(call, /*first_with_error=*/3) {}

  MutationQuota quota;
  kafka::CreatePartitionsResponse response;
  std::vector<std::size_t> places;  // in the response, by item of the command

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    copy_item_errors(result, places, response.results);
    quota.settle(context, result);
    context.reply(call_, response);
  }
};

}  // namespace

void start_create_partitions(HandlerContext& context, Call call,
                             kafka::CreatePartitionsRequest request) {
  const Access access = context.access(call);
  auto adding = std::make_unique<PendingCreatePartitions>(call);
  controller::CreatePartitions command;
  command.validate_only = request.validate_only;
  for (const auto& topic : request.topics) {
    auto& result = adding->response.results.emplace_back();
    result.name = topic.name;
    if (!access.topic(Operation::kAlter, topic.name)) {
      result.error_code = KafkaError::kTopicAuthorizationFailed;
      result.error_message = "not allowed to alter the topic";
      continue;
    }
    if (is_internal_topic(topic.name)) {
      result.error_code = KafkaError::kInvalidTopicException;
      result.error_message =
          topic.name + " cannot get more partitions: groups would lose their offsets";
      continue;
    }
    const controller::Topic* const existing = context.metadata().image().topic(topic.name);
    const bool is_free = existing == nullptr || request.validate_only;
    if (!adding->quota.admit(context,
                             is_free ? 0 : topic.count - std::ssize(existing->partitions))) {
      result.error_code = KafkaError::kThrottlingQuotaExceeded;
      result.error_message = MutationQuota::kRefusal;
      continue;
    }
    adding->places.push_back(adding->response.results.size() - 1);
    auto& more = command.topics.emplace_back();
    more.topic = topic.name;
    more.count = topic.count;
    if (!topic.assignments) continue;
    for (const auto& assignment : *topic.assignments) {
      more.assignments.push_back(assignment.broker_ids);
    }
  }
  if (command.topics.empty()) return adding->finish(context, {});
  submit_and_wait(context, std::move(adding), controller::Command{std::move(command)},
                  request.timeout_ms);
}

}  // namespace millrace::broker
