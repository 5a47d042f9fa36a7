#include "broker/handlers/03_metadata.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/utf8.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/mutation_quota.h"
#include "broker/handler_support/stale_lookups.h"
#include "broker/known_clients.h"
#include "broker/requests/controller_request.h"

/// Metadata: brokers, topics, partitions. Any shard answers from its image. Unknown topics are
/// created first where the client and auto.create.topics.enable ask for it.
namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::MetadataRequest;
using kafka::MetadataResponse;

constexpr std::int16_t kFirstWithNullMeaningAll = 1;
constexpr std::int16_t kFirstByTopicId = 12;
constexpr std::int16_t kFirstWithListenerNotFound = 6;

using TopicAnswer = MetadataResponse::MetadataResponseTopic;

/// Admin clients would send requests to a fenced broker. They name no topic, or all that they have
/// listed before, with the internal ones. Only producers allow the creation of topics.
bool is_from_admin_client(const MetadataRequest& request) {
  if (!request.topics || request.topics->empty()) return true;
  return !request.allow_auto_topic_creation &&
         std::ranges::any_of(*request.topics, [](const auto& topic) {
           return topic.name && is_internal_topic(*topic.name);
         });
}

/// Updates and returns the time until which the connection's responses omit fenced brokers. A
/// client that has dropped a broker gains nothing from getting it back.
MonotonicTime update_omit_fenced_time(HandlerContext& context, const Call& call,
                                      const MetadataRequest& request) {
  const auto& [name, version] = context.clients().software(call.id.connection);
  if (!hangs_after_broker_removal(name, version)) return MonotonicTime::max();
  MonotonicTime& until = context.clients().omits_fenced_until(call.id.connection);
  if (is_from_admin_client(request)) until = std::max(until, context.now().mono);
  return until;
}

/// Makes one answer out of the shard's image.
class Answering {
 public:
  Answering(HandlerContext& context, const Call& call, const MetadataRequest& request,
            MonotonicTime omits_fenced_until)
      : self_(context.config().node_id),
        metadata_(context.metadata()),
        access_(context.access(call)),
        call_(call),
        request_(request),
        now_(context.now().mono),
        omits_fenced_until_(omits_fenced_until) {}

  MetadataResponse answer() {
    response_.cluster_id = metadata_.image().full_cluster_id().to_string();
    response_.controller_id = metadata_.controller_for(call_.context.listener);
    add_brokers();
    if (is_about_all()) {
      for (const controller::Topic* topic : metadata_.image().topics()) {
        if (access_.unaudited().topic(Operation::kDescribe, topic->name)) add_topic(*topic);
      }
    } else {
      for (const auto& asked : request_.topics.value_or(none_)) add_asked(asked);
    }
    if (request_.include_cluster_authorized_operations) {
      response_.cluster_authorized_operations =
          access_.unaudited().cluster(Operation::kDescribe) ? access_.cluster_operations() : 0;
    }
    return std::move(response_);
  }

  [[nodiscard]] bool is_about_all() const {
    return !request_.topics ||
           (call_.version < kFirstWithNullMeaningAll && request_.topics->empty());
  }

 private:
  const std::vector<MetadataRequest::MetadataRequestTopic> none_;

  void add_brokers() {
    for (const auto& [id, broker] : metadata_.image().brokers()) {
      if (broker.fenced && !metadata_.recently_fenced().contains(id, omits_fenced_until_, now_))
        continue;
      const controller::Endpoint* const at = find_endpoint(broker, call_.context.listener);
      if (at != nullptr) add_broker(broker, *at);
    }
    if (response_.brokers.empty()) add_fenced_self();
  }

  /// After a response without brokers, recent versions of librdkafka forget all addresses and never
  /// connect again. So this node lists itself while all brokers are fenced.
  void add_fenced_self() {
    const controller::Broker* const self = metadata_.image().broker(self_);
    if (self == nullptr) return;
    if (const auto* const at = find_endpoint(*self, call_.context.listener)) add_broker(*self, *at);
  }

  void add_broker(const controller::Broker& broker, const controller::Endpoint& at) {
    auto& row = response_.brokers.emplace_back();
    row.node_id = broker.id;
    row.host = at.host;
    row.port = at.port;
    if (!broker.rack.empty()) row.rack = as_utf8(broker.rack);  // older nodes take any bytes
  }

  void add_asked(const MetadataRequest::MetadataRequestTopic& asked) {
    const bool has_id = !asked.topic_id.is_zero();
    if (call_.version < kFirstByTopicId && (has_id || !asked.name)) {
      refuse(asked.name, asked.topic_id, KafkaError::kInvalidRequest);
    } else if (asked.name && !(has_id && asked.name->empty())) {  // Java sends "" beside an id
      add_named(*asked.name);
    } else {
      add_by_id(asked.topic_id);
    }
  }

  void add_named(const std::string& name) {
    if (!names_.insert(name).second) return;
    if (!access_.topic(Operation::kDescribe, name)) {
      refuse(name, {}, KafkaError::kTopicAuthorizationFailed);
    } else if (const controller::Topic* const topic = metadata_.image().topic(name)) {
      add_topic(*topic);
    } else {
      refuse(name, {},
             is_topic_name(name) ? KafkaError::kUnknownTopicOrPartition
                                 : KafkaError::kInvalidTopicException);
    }
  }

  void add_by_id(TopicId id) {
    if (!ids_.insert(id).second) return;
    const controller::Topic* const topic = metadata_.image().topic(id);
    if (topic == nullptr) {
      refuse(std::nullopt, id, KafkaError::kUnknownTopicId);
    } else if (!access_.topic(Operation::kDescribe, topic->name)) {
      refuse(std::nullopt, id, KafkaError::kTopicAuthorizationFailed);
    } else {
      add_topic(*topic);
    }
  }

  void refuse(std::optional<std::string> name, TopicId id, KafkaError error) {
    TopicAnswer& answer = response_.topics.emplace_back();
    answer.error_code = error;
    // Before version 12 a name cannot be null.
    answer.name = call_.version < kFirstByTopicId ? name.value_or("") : std::move(name);
    answer.topic_id = id;
  }

  void add_topic(const controller::Topic& topic) {
    TopicAnswer& answer = response_.topics.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.id;
    answer.is_internal = is_internal_topic(topic.name);
    if (request_.include_topic_authorized_operations) {
      answer.topic_authorized_operations = access_.topic_operations(topic.name);
    }
    // A consumer must not get the partitions before its coordinator has their offsets.
    if (metadata_.image().backups().is_restoring(topic.id)) {
      answer.error_code = KafkaError::kLeaderNotAvailable;
      return;
    }
    for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
      add_partition({topic.id, PartitionIndex(static_cast<std::int32_t>(index))},
                    topic.partitions[index], answer);
    }
  }

  void add_partition(const TopicPartitionId& id, const controller::Partition& state,
                     TopicAnswer& answer) {
    auto& partition = answer.partitions.emplace_back();
    partition.partition_index = id.partition;
    partition.leader_id = state.leader;
    partition.leader_epoch = state.leader_epoch;
    partition.replica_nodes = state.replicas;
    partition.isr_nodes = state.isr;
    partition.offline_replicas = metadata_.offline_replicas(id, state);
    if (state.leader == kNoNode) {
      partition.error_code = KafkaError::kLeaderNotAvailable;
    } else if (metadata_.endpoint(state.leader, call_.context.listener) == nullptr) {
      partition.leader_id = kNoNode;
      partition.error_code = call_.version >= kFirstWithListenerNotFound
                                 ? KafkaError::kListenerNotFound
                                 : KafkaError::kLeaderNotAvailable;
    }
  }

  const NodeId self_;
  MetadataView& metadata_;
  const Access access_;
  const Call& call_;
  const MetadataRequest& request_;
  const MonotonicTime now_;
  const MonotonicTime omits_fenced_until_;
  MetadataResponse response_;
  // As in Kafka, a name or an id that the request repeats is in the response once.
  std::set<std::string_view> names_;
  std::set<TopicId> ids_;
};

bool may_name_old_leader(const MetadataView& metadata, const MetadataResponse& response) {
  if (!metadata.lease().is_expired) return false;
  for (const TopicAnswer& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const auto* const state =
          metadata.image().partition({topic.topic_id, partition.partition_index});
      if (state != nullptr && may_have_new_leader(metadata, *state)) return true;
    }
  }
  return false;
}

/// Waits until the topics that it created are there.
class PendingAutoCreate final : public ControllerRequest {
 public:
  PendingAutoCreate(Call call, MetadataRequest request, std::vector<std::string> denied)
      : ControllerRequest(std::move(call)),
        request_(std::move(request)),
        denied_(std::move(denied)) {}

  std::optional<MutationQuota> quota;  // set if the request creates topics

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    const MonotonicTime omits_fenced_until = update_omit_fenced_time(context, call_, request_);
    MetadataResponse response = Answering(context, call_, request_, omits_fenced_until).answer();
    std::map<std::string_view, KafkaError> errors;
    for (const auto& item : result.items) {
      // Somebody else was faster: fine. Otherwise the reason is more use than "unknown".
      if (!item.error || item.error->code == ErrorCode::kTopicAlreadyExists) continue;
      errors.emplace(item.name, to_kafka(item.error->code));
    }
    for (const std::string& name : denied_)
      errors.emplace(name, KafkaError::kTopicAuthorizationFailed);
    for (TopicAnswer& topic : response.topics) {
      if (!topic.name || topic.error_code != KafkaError::kUnknownTopicOrPartition) continue;
      if (const auto error = errors.find(*topic.name); error != errors.end())
        topic.error_code = error->second;
    }
    if (quota) quota->settle(context, result);
    if (may_name_old_leader(context.metadata(), response) && !admit_stale_lookup(context, call_))
      return;
    context.reply(call_, response);
  }

 private:
  const MetadataRequest request_;
  const std::vector<std::string> denied_;
};

/// Unknown topics of the request that are to be created, and those that the client may not create.
struct ToCreate {
  std::vector<std::string> names;
  std::vector<std::string> denied;
};

ToCreate list_to_create(HandlerContext& context, const Call& call, const MetadataRequest& request) {
  ToCreate to_create;
  const bool is_wanted = call.version < 4 || request.allow_auto_topic_creation;
  if (!is_wanted || !request.topics ||
      !context.metadata().settings().get_bool("auto.create.topics.enable")) {
    return to_create;
  }
  const Access access = context.access(call);
  for (const auto& topic : *request.topics) {
    if (!topic.name || !is_topic_name(*topic.name) || is_internal_topic(*topic.name)) continue;
    if (context.metadata().image().topic(*topic.name) != nullptr) continue;
    if (!access.unaudited().topic(Operation::kDescribe, *topic.name)) continue;
    const bool allowed = access.cluster_or_topic(Operation::kCreate, *topic.name);
    (allowed ? to_create.names : to_create.denied).push_back(*topic.name);
  }
  std::sort(to_create.names.begin(), to_create.names.end());
  to_create.names.erase(std::unique(to_create.names.begin(), to_create.names.end()),
                        to_create.names.end());
  return to_create;
}

}  // namespace

void start_metadata(HandlerContext& context, Call call, MetadataRequest request) {
  ToCreate to_create = list_to_create(context, call, request);
  auto creating =
      std::make_unique<PendingAutoCreate>(std::move(call), std::move(request), to_create.denied);
  if (to_create.names.empty()) {
    creating->finish(context, {});
    return;
  }
  controller::CreateTopics command;
  // A topic that the quota refuses stays unknown, so that the client requests it again.
  MutationQuota& quota =
      creating->quota.emplace(creating->call(), MutationQuota::Enforcement::kRefuse);
  const std::int64_t partitions = context.metadata().settings().get_long("num.partitions");
  for (std::string& name : to_create.names) {
    if (quota.admit(context, partitions)) command.topics.emplace_back().name = std::move(name);
  }
  if (command.topics.empty()) return creating->finish(context, {});
  submit_and_wait(context, std::move(creating), controller::Command{std::move(command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
