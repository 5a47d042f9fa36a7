#include "broker/handler_support/fetch_scope.h"

#include "broker/limits.h"
#include "broker/requests/error_map.h"

namespace millrace::broker {

namespace {

using kafka::FetchRequest;
using kafka::KafkaError;

constexpr std::int32_t kFinalEpoch = -1;   // no session, or the end of one
constexpr std::int32_t kInitialEpoch = 0;  // a new session
constexpr std::int16_t kFirstFetchWithZstd = 10;
constexpr std::int16_t kFirstWithIds = 13;

void put_partitions(FetchSession& session, const FetchRequest& request) {
  for (const auto& named : request.topics) {
    if (named.partitions.empty()) continue;
    auto& topic = session.topic({named.topic, named.topic_id});
    for (const auto& each : named.partitions) {
      session.put(topic, each.partition,
                  {each.fetch_offset, each.current_leader_epoch, each.last_fetched_epoch},
                  each.partition_max_bytes);
    }
  }
}

FetchScope open_session(HandlerContext& context, const Call& call, Token token,
                        const FetchRequest& request, bool may_wait) {
  SessionCache& cache = context.fetch_sessions();
  const MonotonicTime now = context.now().mono;
  if (request.session_id != 0) cache.close(request.session_id);
  // Abandoned sessions may fill the cache. The client then gets a session for its connection.
  const bool wants_id =
      request.session_epoch == kInitialEpoch && !cache.is_full(partition_count_of(request), now);
  FetchSession* const resumed =
      may_wait && !wants_id ? cache.resume_for(call.id.connection, token, now) : nullptr;
  FetchSession& session =
      resumed != nullptr ? *resumed : cache.create(context.pending().next_token(), token);
  session.begin_full_request();
  put_partitions(session, request);
  session.end_full_request();

  FetchScope scope{.session = &session};
  if (resumed != nullptr) {
    cache.try_resize(session);  // a closed session still serves this request
  } else if (session.size() > 0 && wants_id) {
    scope.session_id = cache.try_keep(session, call.version >= kFirstWithIds, now);
  } else if (session.size() > 0 && may_wait) {
    cache.try_keep_for(session, call.id.connection, now);
  }
  return scope;
}

FetchScope continue_session(HandlerContext& context, const Call& call, Token token,
                            const FetchRequest& request) {
  SessionCache& cache = context.fetch_sessions();
  const auto resumed = cache.resume(request.session_id, request.session_epoch,
                                    call.version >= kFirstWithIds, token, context.now().mono);
  if (!resumed) return {.error = to_kafka(resumed.error().code)};
  FetchSession& session = **resumed;
  for (const auto& topic : request.forgotten_topics_data) {
    const TopicKey key{topic.topic, topic.topic_id};
    for (const PartitionIndex partition : topic.partitions) session.remove(key, partition);
  }
  put_partitions(session, request);
  if (session.size() <= fetch_partitions_max(context.metadata()) && cache.try_resize(session))
    return {.session_id = request.session_id, .session = &session};
  cache.close(request.session_id);
  cache.release(session);
  return {.error = KafkaError::kFetchSessionIdNotFound};  // the client starts from scratch
}

/// Looks up the topic of a fetched partition, by topic id if `by_id` is set and otherwise by name.
/// If the topic does not exist or the client may not read it, returns null and sets `slot.refusal`
/// to the error for the client.
const controller::Topic* find_topic(HandlerContext& context, const Access& access, bool by_id,
                                    FetchSlot& slot) {
  const auto& image = context.metadata().image();
  const TopicKey& key = slot.topic->first;
  const controller::Topic* const topic = by_id ? image.topic(key.id) : image.topic(key.name);
  if (by_id && topic == nullptr) {
    slot.refusal = KafkaError::kUnknownTopicId;
    return nullptr;
  }
  if (!access.topic(Operation::kRead, topic != nullptr ? topic->name : key.name)) {
    slot.refusal = KafkaError::kTopicAuthorizationFailed;
    return nullptr;
  }
  if (topic == nullptr) slot.refusal = KafkaError::kUnknownTopicOrPartition;
  return topic;
}

}  // namespace

std::size_t partition_count_of(const FetchRequest& request) {
  std::size_t count = 0;
  for (const auto& topic : request.topics) count += topic.partitions.size();
  return count;
}

std::size_t fetch_partitions_max(const MetadataView& metadata) {
  return metadata.image().partition_count() + kUnknownFetchPartitionsMax;
}

FetchScope resolve_fetch_scope(HandlerContext& context, const Call& call, Token token,
                               const FetchRequest& request, bool may_wait) {
  const bool is_full =
      request.session_epoch == kFinalEpoch || request.session_epoch == kInitialEpoch;
  const FetchScope scope = is_full ? open_session(context, call, token, request, may_wait)
                                   : continue_session(context, call, token, request);
  if (scope.session == nullptr || scope.session->size() > 0) return scope;
  context.fetch_sessions().release(*scope.session);  // a session ends with its last partition
  return {};
}

void resolve_slot(HandlerContext& context, const Call& call, FetchSlot& slot) {
  slot.id = {};
  slot.refusal = KafkaError::kNone;
  slot.nearer = kNoNode;
  const controller::Topic* const topic =
      find_topic(context, context.access(call), call.version >= kFirstWithIds, slot);
  SessionTopic& resolved = slot.topic->second;
  if (topic == nullptr) {
    resolved.name.clear();
    return;
  }
  resolved.name = topic->name;
  resolved.counters = &context.topic_counters(topic->name);
  if (slot.partition.value() < 0 ||
      std::cmp_greater_equal(slot.partition.value(), topic->partitions.size())) {
    slot.refusal = KafkaError::kUnknownTopicOrPartition;
    return;
  }
  slot.id = {topic->id, slot.partition};
  if (call.version < kFirstFetchWithZstd) {
    const auto& target = context.metadata().traits(*topic).compression;
    if (target && target->codec == kafka::Compression::kZstd)
      slot.refusal = KafkaError::kUnsupportedCompressionType;
  }
}

}  // namespace millrace::broker
