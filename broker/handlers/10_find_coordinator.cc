#include "broker/handlers/10_find_coordinator.h"

#include <algorithm>

#include "broker/groups/group_host.h"
#include "broker/handlers/commanding.h"

/// FindCoordinator: the node that leads a group's partition of __consumer_offsets. The first who
/// asks for a group makes the topic. There are no transactions and share groups yet, and the answer
/// is final, or clients would ask for ever.
namespace millrace::broker {

namespace {

using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;
using kafka::KafkaError;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kGroup = 0;
constexpr std::int8_t kTransactionalId = 1;
constexpr std::int8_t kShareGroup = 2;
constexpr std::int16_t kFirstWithKeys = 4;

Coordinator refused(KafkaError error, std::string message) {
  Coordinator coordinator;
  coordinator.node_id = kNoNode;
  coordinator.port = -1;
  coordinator.error_code = error;
  coordinator.error_message = std::move(message);
  return coordinator;
}

Coordinator find_group_coordinator(Desk& desk, const Call& call, const std::string& group_id,
                                   const std::string& why_no_topic) {
  const MetadataView& metadata = desk.metadata();
  const auto* const topic = metadata.image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr)
    return refused(KafkaError::kCoordinatorNotAvailable,
                   why_no_topic.empty() ? "the topic of offsets is being made"
                                        : "the topic of offsets cannot be made: " + why_no_topic);
  const PartitionIndex index =
      offsets_partition_of(group_id, static_cast<std::int32_t>(topic->partitions.size()));
  const NodeId leader = topic->partitions[static_cast<std::size_t>(index.value())].leader;
  const controller::Endpoint* const at = metadata.endpoint(leader, call.context.listener);
  if (at == nullptr) {
    return refused(KafkaError::kCoordinatorNotAvailable,
                   fmt::format("{}-{} has no leader now", kOffsetsTopic, index.value()));
  }
  Coordinator coordinator;
  coordinator.node_id = leader;
  coordinator.host = at->host;
  coordinator.port = at->port;
  return coordinator;
}

Coordinator find(Desk& desk, const Call& call, std::int8_t key_type, const std::string& key,
                 const std::string& why_no_topic) {
  const Access access = desk.access(call);
  switch (key_type) {
    case kGroup:
      if (!access.group(Operation::kDescribe, key))
        return refused(KafkaError::kGroupAuthorizationFailed, "not allowed to use the group");
      return find_group_coordinator(desk, call, key, why_no_topic);
    case kTransactionalId:
      if (!access.transactional_id(Operation::kDescribe, key)) {
        return refused(KafkaError::kTransactionalIdAuthorizationFailed,
                       "not allowed to use the transactional id");
      }
      // librdkafka, which speaks the older versions, asks again after any error but this one; Java
      // shows the message with any error but this one.
      return refused(call.version < kFirstWithKeys ? KafkaError::kTransactionalIdAuthorizationFailed
                                                   : KafkaError::kInvalidRequest,
                     "transactions are not there yet in this version of Millrace; produce without "
                     "transactional.id");
    case kShareGroup:
      if (!access.cluster(Operation::kClusterAction))
        return refused(KafkaError::kClusterAuthorizationFailed, "not allowed to act as a broker");
      return refused(KafkaError::kInvalidRequest,
                     "share groups are not there yet in this version of Millrace");
    default:
      if (!access.cluster(Operation::kDescribe)) {
        return refused(KafkaError::kClusterAuthorizationFailed,
                       "not allowed to describe the cluster");
      }
      return refused(KafkaError::kInvalidRequest, fmt::format("there is no key type {}", key_type));
  }
}

void answer(Desk& desk, const Call& call, const FindCoordinatorRequest& request,
            const std::string& why_no_topic = "") {
  FindCoordinatorResponse response;
  if (call.version < kFirstWithKeys) {
    Coordinator found = find(desk, call, request.key_type, request.key, why_no_topic);
    response.error_code = found.error_code;
    response.error_message = std::move(found.error_message);
    response.node_id = found.node_id;
    response.host = std::move(found.host);
    response.port = found.port;
  } else {
    for (const std::string& key : request.coordinator_keys) {
      response.coordinators.push_back(find(desk, call, request.key_type, key, why_no_topic));
      response.coordinators.back().key = key;
    }
  }
  desk.reply(call, response);
}

/// Waits until the topic of offsets is there, whoever made it.
class MakingOffsetsTopic final : public Commanding {
 public:
  MakingOffsetsTopic(Call call, FindCoordinatorRequest request)
      : Commanding(std::move(call)), request_(std::move(request)) {}

  void finish(Desk& desk, const controller::CommandResult& result) override {
    const Error* const error = error_of(result, 0);
    const bool is_made = error == nullptr || error->code == ErrorCode::kTopicAlreadyExists;
    answer(desk, call_, request_, is_made ? "" : error->message);
  }

 private:
  const FindCoordinatorRequest request_;
};

controller::CreateTopics offsets_topic(const MetadataView& metadata) {
  const Settings& settings = metadata.settings();
  const auto nodes = static_cast<std::int64_t>(metadata.image().brokers().size());
  controller::CreateTopics create;
  auto& topic = create.topics.emplace_back();
  topic.name = kOffsetsTopic;
  topic.partitions = static_cast<std::int32_t>(settings.get_long("offsets.topic.num.partitions"));
  topic.replication_factor = static_cast<std::int16_t>(
      std::min(nodes, settings.get_long("offsets.topic.replication.factor")));
  // Retention would forget how far a group has read that does not read for a while.
  topic.configs = {{"cleanup.policy", "compact"},
                   {"segment.bytes", settings.text("offsets.topic.segment.bytes")}};
  return create;
}

bool may_use_a_group(Desk& desk, const Call& call, const FindCoordinatorRequest& request) {
  if (request.key_type != kGroup) return false;
  const Access access = desk.access(call).unaudited();
  if (call.version < kFirstWithKeys) return access.group(Operation::kDescribe, request.key);
  return std::any_of(request.coordinator_keys.begin(), request.coordinator_keys.end(),
                     [&](const auto& key) { return access.group(Operation::kDescribe, key); });
}

/// Whether another node may coordinate one of the groups by now, and this one cannot know.
bool may_be_elsewhere(const MetadataView& metadata, const Call& call,
                      const FindCoordinatorRequest& request) {
  const auto* const topic = metadata.image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr || request.key_type != kGroup) return false;
  const auto is_elsewhere = [&](const std::string& group) {
    const auto index =
        offsets_partition_of(group, static_cast<std::int32_t>(topic->partitions.size()));
    return metadata.may_be_replaced(topic->partitions[static_cast<std::size_t>(index.value())]);
  };
  if (call.version < kFirstWithKeys) return is_elsewhere(request.key);
  return std::any_of(request.coordinator_keys.begin(), request.coordinator_keys.end(),
                     is_elsewhere);
}

}  // namespace

void start_find_coordinator(Desk& desk, Call call, FindCoordinatorRequest request) {
  const controller::MetadataImage& image = desk.metadata().image();
  const bool is_there = image.topic(std::string_view(kOffsetsTopic)) != nullptr;
  // As long as the connection is open, the client would go on asking here.
  if (may_be_elsewhere(desk.metadata(), call, request)) {
    return desk.close(
        call, "the controller does not answer this node, and another one may coordinate the group");
  }
  if (is_there || !may_use_a_group(desk, call, request)) return answer(desk, call, request);
  submit_and_keep(desk, std::make_unique<MakingOffsetsTopic>(std::move(call), std::move(request)),
                  controller::Command{offsets_topic(desk.metadata())}, kCommandTimeoutMs);
}

}  // namespace millrace::broker
