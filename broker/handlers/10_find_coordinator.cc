#include "broker/handlers/10_find_coordinator.h"

#include <algorithm>

#include "broker/coordination/coordinator_topics.h"
#include "broker/handler_support/disconnects.h"
#include "broker/handler_support/internal_topics.h"
#include "broker/handler_support/stale_lookups.h"
#include "broker/handler_support/transaction_forwarding.h"
#include "broker/known_clients.h"
#include "broker/requests/controller_request.h"

/// FindCoordinator: the node that leads the key's partition of __consumer_offsets or
/// __transaction_state. The first who asks makes the topic. Members of share groups look for a
/// group coordinator too; only Kafka's brokers use the key type for the state of share groups.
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

Coordinator located(NodeId node, const controller::Endpoint& endpoint) {
  Coordinator coordinator;
  coordinator.node_id = node;
  coordinator.host = endpoint.host;
  coordinator.port = endpoint.port;
  return coordinator;
}

/// Where one kind of coordinator keeps its keys.
struct CoordinatorTopic {
  const char* name;
  const char* holds;
  PartitionIndex (*partition_of)(const std::string& key, std::int32_t partitions);
  controller::CreateTopics (*create)(const MetadataView& metadata);

  [[nodiscard]] const controller::Topic* in(const MetadataView& metadata) const {
    return metadata.image().topic(std::string_view(name));
  }
  [[nodiscard]] std::size_t index_of(const controller::Topic& topic, const std::string& key) const {
    return static_cast<std::size_t>(
        partition_of(key, static_cast<std::int32_t>(topic.partitions.size())).value());
  }
};
constexpr CoordinatorTopic kOfGroups{kOffsetsTopic, "offsets", offsets_partition_of, offsets_topic};
constexpr CoordinatorTopic kOfTransactions{kTransactionsTopic, "transactions",
                                           transactions_partition_of, transactions_topic};

Coordinator find_leader_of(HandlerContext& context, const Call& call, const CoordinatorTopic& kind,
                           const std::string& key, const std::string& why_no_topic) {
  const MetadataView& metadata = context.metadata();
  const auto* const topic = kind.in(metadata);
  if (topic == nullptr) {
    return refused(KafkaError::kCoordinatorNotAvailable,
                   fmt::format("the {} topic {}{}", kind.holds,
                               why_no_topic.empty() ? "is being created" : "cannot be created: ",
                               why_no_topic));
  }
  const std::size_t index = kind.index_of(*topic, key);
  const NodeId leader = topic->partitions[index].leader;
  const controller::Endpoint* const at = metadata.endpoint(leader, call.context.listener);
  if (at == nullptr) {
    return refused(KafkaError::kCoordinatorNotAvailable,
                   fmt::format("{}-{} has no leader now", kind.name, index));
  }
  // The coordinator would return NOT_COORDINATOR, after which clients repeat the lookup at once.
  if (metadata.may_be_replaced(topic->partitions[index])) {
    return refused(KafkaError::kCoordinatorNotAvailable,
                   fmt::format("this node may no longer lead {}-{}", kind.name, index));
  }
  return located(leader, *at);
}

/// Names the node that Metadata names as the controller, or this one while all nodes are fenced.
std::optional<Coordinator> find_any_node(const MetadataView& metadata, const Call& call) {
  NodeId node = metadata.controller_for(call.context.listener);
  if (node == kNoNode) node = metadata.self();
  const controller::Broker* const broker = metadata.image().broker(node);
  const auto* const at = broker ? find_endpoint(*broker, call.context.listener) : nullptr;
  if (at == nullptr) return std::nullopt;
  return located(node, *at);
}

void track_lookup(HandlerContext& context, ConnectionId connection, const Coordinator& found) {
  if (found.error_code == KafkaError::kNone) {
    context.abandoned_lookups().forget(connection);
  } else {
    context.abandoned_lookups().on_refused(connection, context.now().mono);
  }
}

/// While the group has no coordinator, a producer that would give up its lookup is sent to any
/// node. If that node refuses its TxnOffsetCommit, the producer begins a new lookup. A producer
/// that the node does not recognize gets the error, and is disconnected when it gives up.
Coordinator find_group_coordinator(HandlerContext& context, const Call& call,
                                   const std::string& group, const std::string& why_no_topic) {
  const ConnectionId connection = call.id.connection;
  Coordinator found = find_leader_of(context, call, kOfGroups, group, why_no_topic);
  if (!abandons_refused_coordinator_lookup(context.clients().software(connection).name))
    return found;
  if (found.error_code != KafkaError::kNone && context.clients().is_transactional(connection))
    found = find_any_node(context.metadata(), call).value_or(found);
  track_lookup(context, connection, found);
  return found;
}

Coordinator find(HandlerContext& context, const Call& call, std::int8_t key_type,
                 const std::string& key, const std::string& why_no_topic) {
  const Access access = context.access(call);
  switch (key_type) {
    case kGroup:
      if (!access.group(Operation::kDescribe, key))
        return refused(KafkaError::kGroupAuthorizationFailed, "not allowed to use the group");
      return find_group_coordinator(context, call, key, why_no_topic);
    case kTransactionalId:
      if (!access.transactional_id(Operation::kDescribe, key)) {
        return refused(KafkaError::kTransactionalIdAuthorizationFailed,
                       "not allowed to use the transactional id");
      }
      if (has_transactions(context.metadata()))
        return find_leader_of(context, call, kOfTransactions, key, why_no_topic);
      // librdkafka, which speaks the older versions, asks again after any error but this one; Java
      // shows the message with any error but this one.
      return refused(call.version < kFirstWithKeys ? KafkaError::kTransactionalIdAuthorizationFailed
                                                   : KafkaError::kInvalidRequest,
                     "transactions need millrace.version 3; when all nodes are upgraded, run: "
                     "millrace feature raise millrace.version");
    case kShareGroup:
      if (!access.cluster(Operation::kClusterAction))
        return refused(KafkaError::kClusterAuthorizationFailed, "not allowed to act as a broker");
      return refused(KafkaError::kInvalidRequest,
                     "the state of share groups has no coordinator that clients can use");
    default:
      if (!access.cluster(Operation::kDescribe)) {
        return refused(KafkaError::kClusterAuthorizationFailed,
                       "not allowed to describe the cluster");
      }
      return refused(KafkaError::kInvalidRequest, fmt::format("there is no key type {}", key_type));
  }
}

void answer(HandlerContext& context, const Call& call, const FindCoordinatorRequest& request,
            const std::string& why_no_topic = "") {
  FindCoordinatorResponse response;
  if (call.version < kFirstWithKeys) {
    Coordinator found = find(context, call, request.key_type, request.key, why_no_topic);
    response.error_code = found.error_code;
    response.error_message = std::move(found.error_message);
    response.node_id = found.node_id;
    response.host = std::move(found.host);
    response.port = found.port;
  } else {
    for (const std::string& key : request.coordinator_keys) {
      response.coordinators.push_back(find(context, call, request.key_type, key, why_no_topic));
      response.coordinators.back().key = key;
    }
  }
  context.reply(call, response);
}

/// Waits until the coordinators' topic is there, whoever made it.
class PendingInternalTopicCreation final : public ControllerRequest {
 public:
  PendingInternalTopicCreation(Call call, FindCoordinatorRequest request)
      : ControllerRequest(std::move(call)), request_(std::move(request)) {}

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    const Error* const error = error_of(result, 0);
    const bool is_made = error == nullptr || error->code == ErrorCode::kTopicAlreadyExists;
    answer(context, call_, request_, is_made ? "" : error->message);
  }

 private:
  const FindCoordinatorRequest request_;
};

/// Null where there are no such coordinators.
const CoordinatorTopic* topic_for(const MetadataView& metadata, std::int8_t key_type) {
  if (key_type == kGroup) return &kOfGroups;
  return key_type == kTransactionalId && has_transactions(metadata) ? &kOfTransactions : nullptr;
}

template <class Predicate>
bool any_key(const Call& call, const FindCoordinatorRequest& request, Predicate holds) {
  if (call.version < kFirstWithKeys) return holds(request.key);
  return std::any_of(request.coordinator_keys.begin(), request.coordinator_keys.end(), holds);
}

}  // namespace

void start_find_coordinator(HandlerContext& context, Call call, FindCoordinatorRequest request) {
  const MetadataView& metadata = context.metadata();
  if (request.key_type == kTransactionalId)
    context.clients().is_transactional(call.id.connection) = true;
  const CoordinatorTopic* const kind = topic_for(metadata, request.key_type);
  if (kind == nullptr) return answer(context, call, request);
  const controller::Topic* const topic = kind->in(metadata);
  const auto may_be_elsewhere = [&](const std::string& key) {
    return metadata.may_be_replaced(topic->partitions[kind->index_of(*topic, key)]);
  };
  // As long as the connection is open, the client would go on asking here.
  if (topic != nullptr && any_key(call, request, may_be_elsewhere) &&
      may_reach_new_leader(context, call)) {
    return context.close(call,
                         "this node is cut off from the controller or has a slow disk, and another "
                         "one may be the coordinator");
  }
  const auto may_be_stale = [&](const std::string& key) {
    if (topic == nullptr) return metadata.lease().is_expired;
    return may_have_new_leader(metadata, topic->partitions[kind->index_of(*topic, key)]);
  };
  if (any_key(call, request, may_be_stale) && !admit_stale_lookup(context, call)) return;
  const auto is_allowed = [&](const std::string& key) {
    const Access access = context.access(call).unaudited();
    return request.key_type == kGroup ? access.group(Operation::kDescribe, key)
                                      : access.transactional_id(Operation::kDescribe, key);
  };
  if (topic != nullptr || !any_key(call, request, is_allowed))
    return answer(context, call, request);
  submit_and_wait(
      context, std::make_unique<PendingInternalTopicCreation>(std::move(call), std::move(request)),
      controller::Command{kind->create(metadata)}, kCommandTimeoutMs);
}

}  // namespace millrace::broker
