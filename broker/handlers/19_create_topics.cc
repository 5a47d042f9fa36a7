#include "broker/handlers/19_create_topics.h"

#include "broker/handler_support/config_rows.h"
#include "broker/handler_support/mutation_quota.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {

namespace {

using kafka::CreateTopicsRequest;
using kafka::CreateTopicsResponse;
using kafka::KafkaError;

controller::NewTopic to_new_topic(const CreateTopicsRequest::CreatableTopic& topic) {
  controller::NewTopic made;
  made.name = topic.name;
  made.partitions = topic.num_partitions;
  made.replication_factor = topic.replication_factor;
  for (const auto& assignment : topic.assignments) {
    made.assignments.emplace_back(assignment.partition_index, assignment.broker_ids);
  }
  for (const auto& config : topic.configs) made.configs.emplace_back(config.name, config.value);
  return made;
}

/// What the topic counts towards controller_mutation_rate. Applications create their topics at
/// every start, so an existing topic must not be refused for the quota.
std::int64_t partitions_to_create(MetadataView& metadata,
                                  const CreateTopicsRequest::CreatableTopic& topic) {
  if (metadata.image().topic(topic.name) != nullptr) return 0;
  if (!topic.assignments.empty()) return std::ssize(topic.assignments);
  return topic.num_partitions == -1 ? metadata.settings().get_long("num.partitions")
                                    : topic.num_partitions;
}

class PendingCreateTopics final : public ControllerRequest {
 public:
  explicit PendingCreateTopics(const Call& call)
      : ControllerRequest(call), quota(call, /*first_with_error=*/6) {}

  MutationQuota quota;
  CreateTopicsResponse response;
  std::vector<std::size_t> places;  // in the response, by item of the command

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    const Access access = context.access(call_).unaudited();
    for (std::size_t item = 0; item < places.size(); ++item) {
      auto& topic = response.topics[places[item]];
      if (const Error* const error = error_of(result, item)) {
        topic.error_code = to_kafka(error->code);
        topic.error_message = error->message;
      } else {
        describe(context, access, result.items[item], topic);
      }
    }
    quota.settle(context, result);
    context.reply(call_, response);
  }

 private:
  static void describe(HandlerContext& context, const Access& access,
                       const controller::ItemResult& item,
                       CreateTopicsResponse::CreatableTopicResult& topic) {
    topic.topic_id = item.id;
    if (!access.topic(Operation::kDescribeConfigs, topic.name)) {
      topic.topic_config_error_code = KafkaError::kTopicAuthorizationFailed;
      return;
    }
    topic.num_partitions = item.partitions;
    topic.replication_factor = item.replication_factor;
    topic.configs.emplace();
    const auto* const made =
        context.metadata().image().topic(item.id);  // null: it was only checked
    const auto min_isr =
        made == nullptr ? std::nullopt : std::optional(made->partitions.front().min_isr);
    for (const ConfigRow& row :
         topic_config_rows(context.metadata().settings(), item.configs, min_isr)) {
      auto& config = topic.configs->emplace_back();
      config.name = row.name;
      config.value = row.value;
      config.read_only = row.is_read_only;
      config.config_source = static_cast<std::int8_t>(row.source);
      config.is_sensitive = row.is_sensitive;
    }
  }
};

}  // namespace

void start_create_topics(HandlerContext& context, Call call, CreateTopicsRequest request) {
  const Access access = context.access(call);
  auto creating = std::make_unique<PendingCreateTopics>(call);
  controller::CreateTopics command;
  command.validate_only = request.validate_only;
  for (const auto& topic : request.topics) {
    auto& result = creating->response.topics.emplace_back();
    result.name = topic.name;
    result.error_message = std::nullopt;
    if (!access.cluster_or_topic(Operation::kCreate, topic.name)) {
      result.error_code = KafkaError::kTopicAuthorizationFailed;
      result.error_message = "not allowed to create the topic";
      continue;
    }
    if (!creating->quota.admit(
            context, request.validate_only ? 0 : partitions_to_create(context.metadata(), topic))) {
      result.error_code = KafkaError::kThrottlingQuotaExceeded;
      result.error_message = MutationQuota::kRefusal;
      continue;
    }
    creating->places.push_back(creating->response.topics.size() - 1);
    command.topics.push_back(to_new_topic(topic));
  }
  if (command.topics.empty()) return creating->finish(context, {});
  submit_and_wait(context, std::move(creating), controller::Command{std::move(command)},
                  request.timeout_ms);
}

}  // namespace millrace::broker
