#include "broker/mirror/group_sync.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/crc32c.h"
#include "base/utf8.h"
#include "broker/coordination/coordinator_topics.h"
#include "broker/limits.h"
#include "broker/mirror/mirror_limits.h"
#include "controller/metadata/codec.h"

namespace millrace::broker {

namespace {

/// A forced promotion of a failed topic keeps the reason.
bool has_failed(const controller::MirroredTopic& topic) {
  return !topic.follows_source() && !topic.reason.empty();
}

std::uint32_t checksum_of(std::vector<SourceGroup::Position>& offsets) {
  std::ranges::sort(offsets);
  std::uint32_t checksum = 0;
  for (const auto& each : offsets)
    checksum = crc32c(as_bytes(to_string(each.offset) + ","), checksum);
  return checksum;
}

void take_store_result(GroupCopyStats& stats, const OffsetErrors& result, bool is_promoted) {
  kafka::KafkaError error = result.error;
  for (const kafka::KafkaError each : result.errors) {
    if (error == kafka::KafkaError::kNone) error = each;
  }
  if (error == kafka::KafkaError::kNonEmptyGroup) {
    stats.raise_state(GroupCopyState::kMoved, "it has members here");
  } else if (error == kafka::KafkaError::kDuplicateResource ||
             error == kafka::KafkaError::kUnstableOffsetCommit) {
    stats.raise_state(GroupCopyState::kMoved, "it has committed offsets here");
  } else if (error == kafka::KafkaError::kOffsetOutOfRange) {
    stats.raise_state(
        GroupCopyState::kDiverged,
        fmt::format(
            "it has committed here, and has other progress at the source; {}",
            is_promoted
                ? "compare millrace group describe in both clusters"
                : "if the commits here were a trial, run millrace group delete for it here"));
  } else if (error != kafka::KafkaError::kNone) {
    stats.raise_state(GroupCopyState::kError,
                      fmt::format("its coordinator here responds with {}", name_of(error)));
  } else if (!result.errors.empty()) {
    // The source lists no members for consumers that assign partitions themselves.
    stats.raise_state(GroupCopyState::kActive, "its offsets have just changed");
  }
}

}  // namespace

GroupSync::GroupSync(MirrorContext& context, const std::string& name,
                     const controller::Mirror& mirror, GroupTopicCommands group_topics,
                     std::map<std::string, History>& history)
    : context_(context),
      name_(name),
      patterns_(mirror.spec.groups),
      group_topics_(group_topics),
      client_(context, name, mirror.source_cluster_id),
      history_(history) {}

void GroupSync::on_tick() {
  client_.on_tick();
  if (in_flight_ > 0 || context_.now() < phase_end_) return;
  switch (phase_) {
    case Phase::kPausing:
      return begin_round();
    case Phase::kReadingSource:
      if (!source_) return end_round();
      if (!source_->is_done()) return;
      compare_topics();
      return request_high_watermarks();
    case Phase::kReadingHighWatermarks:
      phase_ = Phase::kStoring;
      for (auto& [id, group] : source_->groups) store(group);
      return;
    case Phase::kStoring:
      return end_round();
  }
}

// --- Reading the source ---

void GroupSync::begin_round() {
  phase_ = Phase::kReadingSource;
  round_metadata_end_ = context_.image().end_offset();
  std::vector<std::string> names;
  for (const controller::Topic* topic : context_.image().topics_of_mirror(name_)) {
    if (!has_failed(*topic->mirrored)) names.push_back(topic->name);
  }
  const bool lists_all = context_.now() >= next_topic_listing_;
  ++in_flight_;
  client_.request_metadata(lists_all ? std::nullopt : std::optional(std::move(names)),
                           [this, lists_all](const Result<kafka::MetadataResponse>& response) {
                             --in_flight_;
                             if (response) return on_topics(*response, lists_all);
                             add_finding(found_problems_, "groups: " + response.error().message);
                           });
}

void GroupSync::on_topics(const kafka::MetadataResponse& response, bool lists_all) {
  topics_.clear();
  if (lists_all) {
    all_topics_ = topic_names_in(response);
    next_topic_listing_ = context_.now() + kTopicSyncInterval;
  }
  for (const auto& described : response.topics) {
    const controller::Topic* const topic = context_.image().topic(described.name.value_or(""));
    if (topic == nullptr || !topic->mirrored || topic->mirrored->mirror != name_ ||
        has_failed(*topic->mirrored))
      continue;
    const TopicId& pinned = topic->mirrored->source_id;
    if (pinned.is_zero() || described.topic_id.is_zero() || described.topic_id == pinned)
      topics_[topic->name] = topic->id;
  }
  source_ = std::make_unique<SourceGroups>(client_, std::bind_front(&GroupSync::is_wanted, this));
}

bool GroupSync::is_wanted(const std::string& group) {
  if (!patterns_.matches(group)) return false;
  lacks_offsets_topic_ = context_.image().topic(std::string_view(kOffsetsTopic)) == nullptr;
  return local_coordinator_of(group).has_value();
}

/// Finds the missing topics, and drops the offsets in topics of which this mirror has no copy.
void GroupSync::compare_topics() {
  const auto is_copied = [this](const std::string& name) { return context_.has_copy_of(name); };
  const bool is_copying = std::ranges::any_of(context_.image().topics_of_mirror(name_),
                                              &controller::Topic::is_read_only);
  for (auto& [id, group] : source_->groups) {
    // Such a share group starts where its settings say.
    if (is_copying && group.offsets.empty() && group.settings &&
        context_.image().configs_of_group(id).empty())
      copy_settings(group, *group.settings);
    group.stats.missing_topics = source_->missing_topics(group, all_topics_, is_copied);
    if (!group.stats.missing_topics.empty())
      group.stats.raise_state(GroupCopyState::kIncomplete, "it needs topics that are not copied");
    std::erase_if(group.offsets, [&](const auto& each) { return !topics_.contains(each.topic); });
  }
  // A group that reads no mirrored topic is of no interest.
  std::erase_if(source_->groups, [](const auto& each) {
    return each.second.offsets.empty() && each.second.stats.state != GroupCopyState::kError;
  });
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
  for (const auto& [name, group] : source_->groups) {
    for (const auto& each : group.offsets) needed.insert({topics_.at(each.topic), each.partition});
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

bool GroupSync::reads_promoted_topic(const SourceGroup& group) const {
  return std::ranges::any_of(group.offsets, [this](const SourceGroup::Position& each) {
    const controller::Topic* const topic = context_.image().topic(each.topic);
    return topic != nullptr && !topic->is_read_only();
  });
}

CopyOffsets GroupSync::limited_offsets(SourceGroup& group) const {
  CopyOffsets copy{group.stats.id, {}};
  for (const SourceGroup::Position& source : group.offsets) {
    const TopicId topic_id = topics_.at(source.topic);
    if (context_.image().topic(topic_id) == nullptr) continue;
    const std::optional<Offset> limit = limit_of({topic_id, source.partition});
    if (!limit || *limit < source.offset) {
      group.stats.raise_state(
          GroupCopyState::kBehind,
          fmt::format("it is at offset {} of {}-{}, which is not copied", source.offset.value(),
                      source.topic, source.partition.value()));
    }
    if (!limit) continue;
    // With a leader epoch of the source, Java's consumer would wait for that epoch here.
    copy.offsets.push_back({{source.topic, source.partition},
                            {.offset = std::min(source.offset, *limit),
                             .leader_epoch = kNoLeaderEpoch,
                             .metadata = source.metadata,
                             .topic_id = topic_id}});
  }
  return copy;
}

bool GroupSync::may_store_share_group(GroupCopyStats& stats) {
  if (!context_.image().features().contains(controller::kShareFeature)) {
    stats.raise_state(GroupCopyState::kError,
                      "it is a share group; run millrace feature raise share.version");
    return false;
  }
  lacks_share_topic_ = context_.image().topic(std::string_view(kShareStateTopic)) == nullptr;
  if (lacks_share_topic_)
    stats.raise_state(GroupCopyState::kBehind, "its start offsets are not stored yet");
  return !lacks_share_topic_;
}

void GroupSync::store(SourceGroup& group) {
  CopyOffsets copy = limited_offsets(group);
  const std::optional<TopicPartitionId> coordinator = local_coordinator_of(copy.group_id);
  if (!coordinator)
    return group.stats.raise_state(GroupCopyState::kError, "its coordinator has moved");
  if (copy.offsets.empty() || (group.is_share && !may_store_share_group(group.stats))) return;
  if (group.stats.state != GroupCopyState::kError) {  // or some offsets are unknown
    const std::uint32_t checksum = checksum_of(group.offsets);
    History& history = history_.try_emplace(copy.group_id, History{checksum}).first->second;
    if (std::exchange(history.offsets_checksum, checksum) != checksum)
      history.runs_at_source = true;
    copy.runs_at_source = history.runs_at_source;
    copy.may_pass_commits = copy.runs_at_source && !reads_promoted_topic(group);
  }
  ++in_flight_;
  const ReplyAddress reply_to = requests_.expect<GroupCoordinatorResponse>(
      [this, &group](const GroupCoordinatorResponse& response) {
        --in_flight_;
        on_stored(group, std::get<OffsetErrors>(response.response));
      });
  GroupRequest request = group.is_share ? GroupRequest(CopyShareOffsets{std::move(copy)})
                                        : GroupRequest(std::move(copy));
  context_.shard.output.send(
      context_.shard.owner_of(*coordinator),
      GroupCoordinatorRequest{reply_to, 0, *coordinator, {}, 0, std::move(request)});
}

void GroupSync::on_stored(SourceGroup& group, const OffsetErrors& result) {
  take_store_result(group.stats, result, reads_promoted_topic(group));
  if (group.stats.state == GroupCopyState::kError) return;
  const bool is_equal = result.error == kafka::KafkaError::kNone && result.errors.empty();
  if (is_equal || result.error == kafka::KafkaError::kNonEmptyGroup)
    history_.at(group.stats.id).runs_at_source = false;
  // After the promotion, only a group whose offsets have just arrived gets its first settings.
  const bool follows_source =
      !reads_promoted_topic(group) ||
      (!is_equal && context_.image().configs_of_group(group.stats.id).empty());
  if (group.settings && follows_source && result.error == kafka::KafkaError::kNone)
    copy_settings(group, *group.settings);
}

/// A setting that was made here stays only if the source does not know it.
void GroupSync::copy_settings(const SourceGroup& group, const SettingMap& settings) {
  const std::string& id = group.stats.id;
  const SettingMap& own = context_.image().configs_of_group(id);
  for (const std::string& name : group.inherited_settings) {
    if (own.contains(name))
      alter_setting(id, {name, controller::ConfigOperation::kDelete, std::nullopt});
  }
  for (const auto& [name, value] : settings) {
    if (!own.contains(name) || own.at(name) != value)
      alter_setting(id, {name, controller::ConfigOperation::kSet, value});
  }
}

/// Each setting has its own command, so that one that is invalid here stops no other.
void GroupSync::alter_setting(const std::string& group, const controller::ConfigChange& change) {
  ++in_flight_;
  requests_.submit(
      {controller::AlterConfigs{{{controller::ConfigResource::kGroup, group, {change}}}}},
      [this, group, name = change.name](const controller::CommandResult& result) {
        --in_flight_;
        if (const auto& error = result.items.empty() ? result.error : result.items.front().error) {
          add_finding(source_->warnings, fmt::format("group '{}': its setting {} is not copied: {}",
                                                     group, name, error->message));
        }
      });
}

void GroupSync::end_round() {
  phase_ = Phase::kPausing;
  const bool lacks_topic = lacks_offsets_topic_ || lacks_share_topic_;
  phase_end_ = context_.now() + (lacks_topic ? kGroupTopicWait : kGroupSyncInterval);
  const auto ignore = [](const controller::CommandResult& /*result*/) {};
  if (std::exchange(lacks_offsets_topic_, false))
    requests_.submit({group_topics_.offsets(context_.shard.metadata)}, ignore);
  if (std::exchange(lacks_share_topic_, false))
    requests_.submit({group_topics_.share_state(context_.shard.metadata)}, ignore);
  std::map<std::string, SourceGroup> groups;
  if (const auto source = std::move(source_)) {
    groups = std::move(source->groups);
    found_problems_ = std::move(source->problems);
    warnings_ = std::move(source->warnings);
  }
  const bool is_complete = found_problems_.empty() && !lacks_topic;
  if (is_complete)
    std::erase_if(history_, [&](const auto& each) { return !groups.contains(each.first); });
  // A forced promotion has to name what was wrong before the source was lost.
  std::erase_if(results_, [&](const GroupCopyStats& each) {
    return is_complete || groups.contains(each.id) ||
           (each.missing_topics.empty() && each.state != GroupCopyState::kDiverged);
  });
  for (auto& [id, group] : groups) results_.push_back(std::move(group.stats));
  for (const std::string& problem : found_problems_) {
    if (std::ranges::count(problems_, problem) == 0)
      context_.shard.output.reports.emplace_back(MirrorProblem{name_, problem});
  }
  problems_ = std::exchange(found_problems_, {});
  results_metadata_end_ = is_complete ? round_metadata_end_ : kNoOffset;
}

void GroupSync::add_stats(MirrorStats& stats) const {
  stats.groups = results_;
  stats.warnings.insert(stats.warnings.end(), warnings_.begin(), warnings_.end());
  stats.groups_metadata_end = results_metadata_end_;
  stats.problems.insert(stats.problems.end(), problems_.begin(), problems_.end());
}

}  // namespace millrace::broker
