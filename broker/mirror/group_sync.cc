#include "broker/mirror/group_sync.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/utf8.h"
#include "broker/coordination/coordinator_topics.h"
#include "broker/limits.h"
#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

namespace {

constexpr ApiVersionRange kSourceListGroupsVersions{0, 5};
/// From the first version that returns all offsets of a group, to the last for a single group.
constexpr ApiVersionRange kSourceOffsetFetchVersions{2, 7};
constexpr std::int16_t kOffsetFetchWithRequireStable = 7;

/// A forced promotion of a failed topic keeps the reason.
bool has_failed(const controller::MirroredTopic& topic) {
  return !topic.follows_source() && !topic.reason.empty();
}

/// A later state of the enum hides an earlier one.
void raise_state(GroupCopyStats& stats, GroupCopyState state, std::string detail) {
  if (state > stats.state) stats = {stats.id, state, std::move(detail)};
}

void take_store_result(GroupCopyStats& stats, const OffsetErrors& result) {
  kafka::KafkaError error = result.error;
  for (const kafka::KafkaError each : result.errors) {
    if (error == kafka::KafkaError::kNone) error = each;
  }
  if (error == kafka::KafkaError::kNonEmptyGroup) {
    raise_state(stats, GroupCopyState::kMoved, "it has members here");
  } else if (error == kafka::KafkaError::kDuplicateResource ||
             error == kafka::KafkaError::kUnstableOffsetCommit) {
    raise_state(stats, GroupCopyState::kMoved, "it has committed offsets here");
  } else if (error != kafka::KafkaError::kNone) {
    raise_state(stats, GroupCopyState::kError,
                fmt::format("its coordinator here responds with {}", name_of(error)));
  } else if (!result.errors.empty()) {
    // The source lists no members for consumers that assign partitions themselves.
    raise_state(stats, GroupCopyState::kActive, "its offsets have just changed");
  }
}

}  // namespace

GroupSync::GroupSync(MirrorContext& context, const std::string& name,
                     const controller::Mirror& mirror, OffsetsTopicCommand offsets_topic)
    : context_(context),
      name_(name),
      patterns_(mirror.spec.groups),
      offsets_topic_(offsets_topic),
      client_(context, name, mirror.source_cluster_id) {}

void GroupSync::on_tick() {
  client_.on_tick();
  if (in_flight_ > 0 || context_.now() < phase_end_) return;
  switch (phase_) {
    case Phase::kPausing:
      return begin_round();
    case Phase::kReadingSource:
      return request_high_watermarks();
    case Phase::kReadingHighWatermarks:
      phase_ = Phase::kStoring;
      for (auto& [id, group] : groups_) store(group);
      return;
    case Phase::kStoring:
      return end_round();
  }
}

void GroupSync::add_problem(std::string problem) {
  problem = "groups: " + problem;
  if (found_problems_.size() < kMirrorProblemsMax &&
      std::ranges::count(found_problems_, problem) == 0)
    found_problems_.push_back(std::move(problem));
}

template <class Response, class Handle>
std::function<void(Result<Response>)> GroupSync::counted(Handle handle) {
  ++in_flight_;
  return [this, handle = std::move(handle)](const Result<Response>& response) {
    --in_flight_;
    if (response) return handle(*response);
    add_problem(response.error().message);
  };
}

// --- Reading the source ---

void GroupSync::begin_round() {
  phase_ = Phase::kReadingSource;
  round_metadata_end_ = context_.image().end_offset();
  std::vector<std::string> names;
  for (const controller::Topic* topic : context_.image().topics_of_mirror(name_)) {
    if (!has_failed(*topic->mirrored)) names.push_back(topic->name);
  }
  client_.request_metadata(
      std::move(names),
      counted<kafka::MetadataResponse>([this](const auto& response) { on_topics(response); }));
}

void GroupSync::on_topics(const kafka::MetadataResponse& response) {
  topics_.clear();
  for (const auto& described : response.topics) {
    const controller::Topic* const topic = context_.image().topic(described.name.value_or(""));
    if (topic == nullptr || !topic->mirrored || topic->mirrored->mirror != name_) continue;
    const TopicId& pinned = topic->mirrored->source_id;
    if (pinned.is_zero() || described.topic_id.is_zero() || described.topic_id == pinned)
      topics_.insert(topic->name);
  }
  for (const auto& [id, broker] : client_.brokers()) list_groups(broker);
}

/// Each broker lists the groups that it coordinates.
void GroupSync::list_groups(const HostPort& broker) {
  client_.connection_to(broker).send<kafka::ListGroupsResponse>(
      kSourceListGroupsVersions, [](std::int16_t) { return kafka::ListGroupsRequest(); },
      counted<kafka::ListGroupsResponse>(
          [this, broker](const auto& response) { on_groups(broker, response); }));
}

void GroupSync::on_groups(const HostPort& broker, const kafka::ListGroupsResponse& response) {
  if (response.error_code != kafka::KafkaError::kNone) {
    add_problem(fmt::format("the source's broker {} responds to ListGroups with {}",
                            to_string(broker), describe_source_error(response.error_code)));
  }
  const bool has_offsets_topic = context_.image().topic(std::string_view(kOffsetsTopic)) != nullptr;
  for (const auto& listed : response.groups) {
    if (listed.protocol_type == "share") continue;  // an offset is not the state of a share group
    const std::string& id = listed.group_id;
    if (id.size() > kGroupNameBytesMax || !is_utf8(id) || !patterns_.matches(id)) continue;
    lacks_offsets_topic_ = !has_offsets_topic;
    if (!local_coordinator_of(id)) continue;
    const auto [group, is_new] = groups_.try_emplace(id, SourceGroup{{id}});
    if (!is_new) continue;
    // Before Kafka 2.6 the state is not listed.
    if (!listed.group_state.empty() && listed.group_state != "Empty" &&
        listed.group_state != "Dead")
      raise_state(group->second.stats, GroupCopyState::kActive, "it has members at the source");
    fetch_offsets(broker, id, true);
  }
}

void GroupSync::fetch_offsets(const HostPort& broker, const std::string& group,
                              bool requires_stable) {
  const auto make = [group, requires_stable](std::int16_t version) {
    kafka::OffsetFetchRequest request;
    request.group_id = group;
    request.topics.reset();
    request.require_stable = requires_stable && version >= kOffsetFetchWithRequireStable;
    return request;
  };
  const auto handle = [this, broker, group, requires_stable](const auto& response) {
    const auto is_unstable = [](const auto& topic) {
      return std::ranges::any_of(topic.partitions, [](const auto& partition) {
        return partition.error_code == kafka::KafkaError::kUnstableOffsetCommit;
      });
    };
    if (!requires_stable || std::ranges::none_of(response.topics, is_unstable))
      return on_offsets(group, response);
    // The offsets from before the transaction are still worth copying.
    raise_state(groups_.at(group).stats, GroupCopyState::kActive,
                "it has offsets in an open transaction at the source");
    fetch_offsets(broker, group, false);
  };
  client_.connection_to(broker).send<kafka::OffsetFetchResponse>(
      kSourceOffsetFetchVersions, make, counted<kafka::OffsetFetchResponse>(handle));
}

void GroupSync::on_offsets(const std::string& group_id,
                           const kafka::OffsetFetchResponse& response) {
  SourceGroup& group = groups_.at(group_id);
  const auto check = [&](kafka::KafkaError error) {
    if (error == kafka::KafkaError::kGroupAuthorizationFailed) {
      raise_state(group.stats, GroupCopyState::kError,
                  "the mirror's user may not read its offsets; allow it Describe at the source");
    } else if (error != kafka::KafkaError::kNone) {
      raise_state(group.stats, GroupCopyState::kError,
                  "the source responds with " + describe_source_error(error));
    }
    return error == kafka::KafkaError::kNone;
  };
  if (!check(response.error_code)) return;
  for (const auto& committed : response.topics) {
    const controller::Topic* const topic = context_.image().topic(committed.name);
    if (topic == nullptr || !topics_.contains(committed.name)) continue;
    for (const auto& partition : committed.partitions) {
      if (!check(partition.error_code) || partition.committed_offset < Offset(0)) continue;
      group.offsets.push_back({{topic->id, partition.partition_index},
                               partition.committed_offset,
                               partition.metadata.value_or("")});
    }
  }
}

// --- Limiting and storing the offsets ---

std::optional<TopicPartitionId> GroupSync::local_coordinator_of(const std::string& group) const {
  const auto* const topic = context_.image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) return std::nullopt;
  const TopicPartitionId id{
      topic->id, offsets_partition_of(group, static_cast<std::int32_t>(topic->partitions.size()))};
  const bool is_local = context_.image().partition(id)->leader == context_.shard.config.node_id;
  return is_local ? std::optional(id) : std::nullopt;
}

std::optional<Offset> GroupSync::limit_of(const TopicPartitionId& id) const {
  const controller::Topic* const topic = context_.image().topic(id.topic_id);
  if (topic == nullptr || !topic->mirrored || id.partition < PartitionIndex(0)) return std::nullopt;
  const auto index = static_cast<std::size_t>(id.partition.value());
  if (index >= topic->mirrored->partitions.size()) return std::nullopt;
  if (!topic->is_read_only()) return topic->mirrored->partitions[index].sealed_end;
  const auto known = high_watermarks_.find(id);
  return known != high_watermarks_.end() ? std::optional(known->second) : std::nullopt;
}

void GroupSync::request_high_watermarks() {
  phase_ = Phase::kReadingHighWatermarks;
  phase_end_ = context_.now() + kHighWatermarkWait;
  high_watermarks_.clear();
  std::set<TopicPartitionId> needed;
  for (const auto& [name, group] : groups_) {
    for (const SourceOffset& each : group.offsets) needed.insert(each.id);
  }
  for (const TopicPartitionId& id : needed) {
    const controller::Partition* const state = context_.image().partition(id);
    if (state == nullptr || state->leader == kNoNode || limit_of(id)) continue;
    context_.shard.output.replica_messages.emplace_back(
        state->leader,
        LagRequest{id, state->leader_epoch, SessionNumber(context_.shard.index.value()), {}});
  }
}

/// During a forced promotion the response is ignored: the leader may already have promoted the
/// topic, and its high watermark may then include local records.
void GroupSync::on_high_watermark(const TopicPartitionId& id, Offset high_watermark) {
  const controller::Topic* const topic = context_.image().topic(id.topic_id);
  if (phase_ != Phase::kReadingHighWatermarks || topic == nullptr || !topic->mirrored) return;
  if (topic->mirrored->state != controller::MirrorState::kForcing)
    high_watermarks_[id] = high_watermark;
}

void GroupSync::store(SourceGroup& group) {
  CopyOffsets copy{group.stats.id, {}};
  for (SourceOffset& source : group.offsets) {
    const controller::Topic* const topic = context_.image().topic(source.id.topic_id);
    if (topic == nullptr) continue;
    const std::optional<Offset> limit = limit_of(source.id);
    if (!limit || *limit < source.offset) {
      raise_state(group.stats, GroupCopyState::kBehind,
                  fmt::format("it is at offset {} of {}-{}, which is not copied",
                              source.offset.value(), topic->name, source.id.partition.value()));
    }
    if (!limit) continue;
    // With a leader epoch of the source, Java's consumer would wait for that epoch here.
    copy.offsets.push_back({{topic->name, source.id.partition},
                            {.offset = std::min(source.offset, *limit),
                             .leader_epoch = kNoLeaderEpoch,
                             .metadata = std::move(source.metadata),
                             .topic_id = topic->id}});
  }
  const std::optional<TopicPartitionId> coordinator = local_coordinator_of(copy.group_id);
  if (!coordinator)
    return raise_state(group.stats, GroupCopyState::kError, "its coordinator has moved");
  if (copy.offsets.empty()) return;
  ++in_flight_;
  const ReplyAddress reply_to = requests_.expect<GroupCoordinatorResponse>(
      [this, &stats = group.stats](const GroupCoordinatorResponse& response) {
        --in_flight_;
        take_store_result(stats, std::get<OffsetErrors>(response.response));
      });
  context_.shard.output.send(
      context_.shard.owner_of(*coordinator),
      GroupCoordinatorRequest{reply_to, 0, *coordinator, {}, 0, std::move(copy)});
}

void GroupSync::end_round() {
  phase_ = Phase::kPausing;
  phase_end_ = context_.now() + kGroupSyncInterval;
  const bool is_complete = found_problems_.empty() && !lacks_offsets_topic_;
  if (std::exchange(lacks_offsets_topic_, false)) {
    requests_.submit({offsets_topic_(context_.shard.metadata)},
                     [](const controller::CommandResult& /*result*/) {});
  }
  results_.clear();
  for (auto& [id, group] : std::exchange(groups_, {})) {
    // A group that reads no mirrored topic is of no interest.
    if (!group.offsets.empty() || group.stats.state == GroupCopyState::kError)
      results_.push_back(std::move(group.stats));
  }
  for (const std::string& problem : found_problems_) {
    if (std::ranges::count(problems_, problem) == 0)
      context_.shard.output.reports.emplace_back(MirrorProblem{name_, problem});
  }
  problems_ = std::exchange(found_problems_, {});
  results_metadata_end_ = is_complete ? round_metadata_end_ : kNoOffset;
}

void GroupSync::add_stats(MirrorStats& stats) const {
  stats.groups = results_;
  stats.groups_metadata_end = results_metadata_end_;
  stats.problems.insert(stats.problems.end(), problems_.begin(), problems_.end());
}

}  // namespace millrace::broker
