#include "broker/handlers/09_offset_fetch.h"

#include <map>

#include "broker/handler_support/group_forwarding.h"
#include "broker/handler_support/repeat_limit.h"
#include "broker/known_clients.h"

/// OffsetFetch names one group, or from version 8 on several, which different shards may
/// coordinate.
namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;

constexpr std::int16_t kFirstWithError = 2;
constexpr std::int16_t kFirstWithUnstableOffsets = 7;
constexpr std::int16_t kFirstWithManyGroups = 8;
constexpr std::int16_t kOffsetsByTopicId = 10;

using GroupPart = OffsetFetchRequest::OffsetFetchRequestGroup;
using GroupRow = OffsetFetchResponse::OffsetFetchResponseGroup;

/// Returns the request's groups in the form of version 8, whatever its version.
std::vector<GroupPart> groups_of(OffsetFetchRequest request, std::int16_t version) {
  if (version >= kFirstWithManyGroups) return std::move(request.groups);
  GroupPart group;
  group.group_id = std::move(request.group_id);
  group.topics.reset();
  if (request.topics) {
    group.topics.emplace();
    for (auto& topic : *request.topics)
      group.topics->push_back({std::move(topic.name), {}, std::move(topic.partition_indexes), {}});
  }
  return {std::move(group)};
}

OffsetFetchResponse::OffsetFetchResponseTopics refused_topic(
    const OffsetFetchRequest::OffsetFetchRequestTopics& asked, KafkaError error) {
  OffsetFetchResponse::OffsetFetchResponseTopics topic;
  topic.name = asked.name;
  topic.topic_id = asked.topic_id;
  for (const PartitionIndex index : asked.partition_indexes)
    topic.partitions.push_back({index, kNoOffset, kNoLeaderEpoch, "", error, {}});
  return topic;
}

/// Makes librdkafka repeat a request that has not reached a working coordinator. The group's error
/// stays. See docs/decisions/0062-a-coordinator-moves.md.
void maybe_mark_for_retry(const GroupPart& group, GroupRow& row) {
  constexpr Offset kLibrdkafkaStoredOffset{-1000};
  if (!group.topics || (row.error_code != KafkaError::kNotCoordinator &&
                        row.error_code != KafkaError::kCoordinatorNotAvailable &&
                        row.error_code != KafkaError::kCoordinatorLoadInProgress))
    return;
  row.topics.clear();
  for (const auto& topic : *group.topics) {
    row.topics.push_back(refused_topic(topic, KafkaError::kUnstableOffsetCommit));
    for (auto& partition : row.topics.back().partitions)
      partition.committed_offset = kLibrdkafkaStoredOffset;
  }
}

class PendingOffsetFetch final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  using PendingRequestFor::PendingRequestFor;

  std::vector<GroupRow> rows;
  std::size_t outstanding = 0;
  /// The requested groups, for errors that have to name their partitions.
  std::vector<GroupPart> asked;
  bool marks_for_retry = false;

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& answer) override {
    fill(context, rows[answer.slot], std::get<FetchedOffsets>(answer.response));
    if (--outstanding > 0) return false;
    finish(context);
    return true;
  }

  void finish(HandlerContext& context) {
    for (std::size_t slot = 0; marks_for_retry && slot < rows.size(); ++slot)
      maybe_mark_for_retry(asked[slot], rows[slot]);
    OffsetFetchResponse response;
    if (call_.version >= kFirstWithManyGroups) {
      response.groups = std::move(rows);
    } else {
      response.error_code = rows.front().error_code;
      if (call_.version < kFirstWithError && response.error_code != KafkaError::kNone)
        rows.front().topics = refused_topics(response.error_code);
      for (auto& topic : rows.front().topics) {
        auto& old = response.topics.emplace_back();
        old.name = std::move(topic.name);
        for (auto& each : topic.partitions) {
          old.partitions.push_back({each.partition_index,
                                    each.committed_offset,
                                    each.committed_leader_epoch,
                                    std::move(each.metadata),
                                    each.error_code,
                                    {}});
        }
      }
    }
    context.reply(call_, response);
  }

 private:
  [[nodiscard]] std::vector<OffsetFetchResponse::OffsetFetchResponseTopics> refused_topics(
      KafkaError error) const {
    std::vector<OffsetFetchResponse::OffsetFetchResponseTopics> topics;
    if (!asked.front().topics) return topics;
    for (const auto& topic : *asked.front().topics) topics.push_back(refused_topic(topic, error));
    return topics;
  }
  void fill(HandlerContext& context, GroupRow& row, const FetchedOffsets& fetched) const {
    row.error_code = fetched.error;
    const controller::MetadataImage& image = context.metadata().image();
    std::map<std::string, std::size_t> places;
    for (const auto& [partition, committed] : fetched.offsets) {
      const auto& [name, index] = partition;
      if (!context.access(call_).unaudited().topic(Operation::kDescribe, name)) continue;
      const auto [place, is_new] = places.emplace(name, row.topics.size());
      if (is_new) {
        auto& topic = row.topics.emplace_back();
        topic.name = name;
        const controller::Topic* const known = image.topic(std::string_view(name));
        if (known != nullptr) topic.topic_id = known->id;
      }
      auto& partitions = row.topics[place->second].partitions;
      if (fetched.unstable.contains(partition)) {
        partitions.push_back(
            {index, kNoOffset, kNoLeaderEpoch, "", KafkaError::kUnstableOffsetCommit, {}});
      } else {
        partitions.push_back({index,
                              committed.offset,
                              committed.leader_epoch,
                              committed.metadata,
                              KafkaError::kNone,
                              {}});
      }
    }
  }
};

/// Returns the request to the coordinator, with topics by name. Errors for unknown and unauthorized
/// topics go into `row` instead.
FetchOffsets make_fetch_offsets(HandlerContext& context, const Call& call, const GroupPart& group,
                                GroupRow& row) {
  RepeatLimit<std::pair<std::string, PartitionIndex>> repeats;
  FetchOffsets fetch{group.group_id, std::nullopt};
  fetch.member_id = group.member_id.value_or("");
  fetch.member_epoch = group.member_epoch;
  if (!group.topics) return fetch;
  fetch.partitions.emplace();
  for (const auto& topic : *group.topics) {
    std::string name = topic.name;
    if (call.version >= kOffsetsByTopicId) {
      const controller::Topic* const known = context.metadata().image().topic(topic.topic_id);
      if (known == nullptr) {
        row.topics.push_back(refused_topic(topic, KafkaError::kUnknownTopicId));
        continue;
      }
      name = known->name;
    }
    if (!context.access(call).topic(Operation::kDescribe, name)) {
      row.topics.push_back(refused_topic(topic, KafkaError::kTopicAuthorizationFailed));
      continue;
    }
    if (topic.partition_indexes.empty()) {
      auto& nothing = row.topics.emplace_back();
      nothing.name = topic.name;
      nothing.topic_id = topic.topic_id;
    }
    OffsetFetchRequest::OffsetFetchRequestTopics repeated{topic.name, topic.topic_id, {}, {}};
    for (const PartitionIndex index : topic.partition_indexes) {
      if (repeats.admits({name, index})) {
        fetch.partitions->emplace_back(name, index);
      } else {
        repeated.partition_indexes.push_back(index);
      }
    }
    if (!repeated.partition_indexes.empty())
      row.topics.push_back(refused_topic(repeated, KafkaError::kInvalidRequest));
  }
  return fetch;
}

}  // namespace

void start_offset_fetch(HandlerContext& context, Call call, OffsetFetchRequest request) {
  const bool requires_stable = request.require_stable;
  const Token token = context.pending().next_token();
  auto fetching = std::make_unique<PendingOffsetFetch>(call);
  fetching->asked = groups_of(std::move(request), call.version);
  const std::vector<GroupPart>& groups = fetching->asked;
  fetching->rows.resize(groups.size());
  const auto& [software, version] = context.clients().software(call.id.connection);
  fetching->marks_for_retry =
      call.version >= kFirstWithUnstableOffsets && abandons_refused_offset_fetch(software);
  RepeatLimit<std::string_view> repeats;
  for (std::size_t slot = 0; slot < groups.size(); ++slot) {
    GroupRow& row = fetching->rows[slot];
    row.group_id = groups[slot].group_id;
    const GroupCoordinatorLookup place =
        find_group_coordinator(context, call, Operation::kDescribe, row.group_id);
    row.error_code = place.error;
    if (place.error == KafkaError::kNone && !repeats.admits(groups[slot].group_id))
      row.error_code = KafkaError::kInvalidRequest;
    if (row.error_code != KafkaError::kNone) continue;
    FetchOffsets fetch = make_fetch_offsets(context, call, groups[slot], row);
    fetch.requires_stable = requires_stable;
    send_to_group_coordinator(context, call, token, static_cast<std::uint32_t>(slot), place.id,
                              std::move(fetch));
    ++fetching->outstanding;
  }
  if (fetching->outstanding == 0) return fetching->finish(context);
  context.pending().add(token, std::move(fetching));
}

}  // namespace millrace::broker
