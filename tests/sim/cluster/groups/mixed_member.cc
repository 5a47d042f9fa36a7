#include "tests/sim/cluster/groups/mixed_member.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/coordination/coordinator_topics.h"
#include "proto/kafka/codec/consumer_protocol.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/heartbeat.h"
#include "proto/kafka/messages/leave_group.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "tests/sim/cluster/groups/cooperative_assignor.h"
#include "tests/sim/cluster/groups/group_member.h"

namespace millrace::sim {
namespace {

using kafka::ConsumerGroupHeartbeatResponse;
using kafka::KafkaError;

constexpr std::int64_t kStepPauseMs = 200;
constexpr std::int64_t kAwayMaxMs = 4'000;
constexpr std::uint64_t kMixedOddEvery = 60;  // steps
constexpr std::uint64_t kHeartbeatTimeoutEvery = 5;

}  // namespace

MixedMember::MixedMember(const ClientSurroundings& around, Random random, MixedGroupOracle& oracle,
                         int number, Plan plan)
    : client_(around, random),
      oracle_(oracle),
      number_(number),
      plan_(plan),
      instance_(client_.random().chance(1, 4) ? std::optional(fmt::format("instance-{}", number))
                                              : std::nullopt),
      uses_pattern_(client_.random().chance(1, 4)),
      prefers_range_(client_.random().chance(1, 6)),
      is_eager_(client_.random().chance(1, 3)),
      repeats_heartbeats_(client_.random().chance(1, 2)) {
  start_process();
  next();
}

bool MixedMember::wants_classic() const {
  return plan_.protocol_period && (now() - Scheduler::kBegin) / *plan_.protocol_period % 2 == 0;
}

void MixedMember::start_process() {
  ++life_;
  process_ = {};
  process_.is_classic = wants_classic();
  process_.joined = oracle_.now();
  if (!process_.is_classic) process_.id = fmt::format("member-{}-{}", number_, life_);
}

void MixedMember::go_on(Duration pause) {
  client_.around().scheduler.after(pause, [this, life = life_] {
    if (life == life_) next();
  });
}

void MixedMember::next() {
  Random& random = client_.random();
  if (!coordinator_) return find_coordinator();
  if (is_restless_ && process_.is_classic != wants_classic() && random.chance(1, 4)) return leave();
  if (has_to_give_up() && random.chance(1, 3)) give_up();
  // Before it rejoins, a classic member commits what it has read, as in a callback for revoked
  // partitions.
  if (process_.must_join && !process_.positions.empty() && random.chance(1, 2))
    return commit(process_.epoch, process_.positions, false);
  if (process_.must_join) return process_.is_classic ? join() : heartbeat();
  if (is_restless_ && random.chance(1, kMixedOddEvery)) return do_something_odd();
  if (random.chance(1, 2)) return process_.is_classic ? classic_heartbeat() : heartbeat();
  if (std::ranges::any_of(process_.assigned,
                          [&](auto each) { return !process_.positions.contains(each); }))
    return fetch_offsets();
  if (process_.old_commit && random.chance(1, 4)) {
    const auto [epoch, offsets] = *std::exchange(process_.old_commit, std::nullopt);
    return commit(epoch, offsets, true);
  }
  if (process_.positions.empty()) return go_on(pause(kStepPauseMs));
  for (auto& [partition, position] : process_.positions) position = position + random.between(1, 5);
  commit(process_.epoch, process_.positions, false);
}

bool MixedMember::is_well(KafkaError error) {
  last_error_ = error;
  if (error == KafkaError::kNone) return true;
  if (!repeats_heartbeats_) process_.must_send_all = true;
  process_.heartbeat_at.reset();
  switch (error) {
    case KafkaError::kNotCoordinator:
    case KafkaError::kCoordinatorNotAvailable:
      coordinator_.reset();
      break;
    case KafkaError::kUnknownMemberId:
      if (now() < process_.known_until &&
          client_.around().leader_of(broker::kOffsetsTopic, PartitionIndex(0)) == coordinator_)
        oracle_.on_forgotten(number_);
      [[fallthrough]];
    case KafkaError::kFencedInstanceId:
      if (process_.is_classic) process_.id.clear();
      [[fallthrough]];
    case KafkaError::kFencedMemberEpoch:
    case KafkaError::kIllegalGeneration:
      lose_partitions();
      break;
    case KafkaError::kRebalanceInProgress:
      process_.must_join = true;
      break;
    default:
      break;
  }
  return false;
}

void MixedMember::lose_partitions() {
  process_.assigned.clear();
  give_up();
  process_.epoch = 0;
  process_.must_join = true;
  process_.known_until = {};
}

void MixedMember::find_coordinator() {
  kafka::FindCoordinatorRequest request;
  request.key = kGroup;
  const auto& brokers = client_.around().brokers;
  client_.ask<kafka::FindCoordinatorResponse>(
      brokers[client_.random().below(brokers.size())], 3, request,
      [this, life = life_](const auto& response) {
        if (life != life_) return;
        if (response && response->error_code == KafkaError::kNone) coordinator_ = response->node_id;
        go_on(pause(kStepPauseMs / 2));
      });
}

// --- Partitions ---

void MixedMember::on_assigned(std::set<PartitionIndex> partitions) {
  oracle_.on_assigned(number_, process_.epoch, partitions, process_.joined);
  if (partitions != process_.assigned) process_.must_send_all = true;  // to acknowledge it
  process_.assigned = std::move(partitions);
}

bool MixedMember::has_to_give_up() const {
  return std::ranges::any_of(process_.positions, [&](const auto& each) {
    return !process_.assigned.contains(each.first);
  });
}

void MixedMember::give_up() {
  std::map<PartitionIndex, Offset> given_up;
  std::erase_if(process_.positions, [&](const auto& each) {
    return !process_.assigned.contains(each.first) && given_up.insert(each).second;
  });
  if (!given_up.empty()) process_.old_commit.emplace(process_.epoch, std::move(given_up));
  process_.must_send_all = true;
  if (process_.is_classic) process_.must_join = true;
}

void MixedMember::fetch_offsets() {
  kafka::OffsetFetchRequest request;
  auto& group = request.groups.emplace_back();
  group.group_id = kGroup;
  if (!process_.is_classic) {
    group.member_id = process_.id;
    group.member_epoch = process_.epoch;
  }
  group.topics = {
      {GroupMember::kTopic, {}, {process_.assigned.begin(), process_.assigned.end()}, {}}};
  ask<kafka::OffsetFetchResponse>(9, request, [this, asked = oracle_.now()](const auto& response) {
    if (response && is_well(response->groups.at(0).error_code)) {
      for (const auto& each : response->groups[0].topics.at(0).partitions) {
        oracle_.on_fetched(process_.epoch, each.partition_index, each.committed_offset, asked);
        process_.positions.try_emplace(each.partition_index,
                                       std::max(Offset(0), each.committed_offset));
        // Resending the old commit would move the offset back.
        if (process_.old_commit && process_.old_commit->second.contains(each.partition_index))
          process_.old_commit.reset();
      }
    }
    go_on(pause(kStepPauseMs / 2));
  });
}

void MixedMember::commit(std::int32_t epoch, const std::map<PartitionIndex, Offset>& offsets,
                         bool is_old) {
  kafka::OffsetCommitRequest request;
  request.group_id = kGroup;
  request.generation_id_or_member_epoch = epoch;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  auto& topic = request.topics.emplace_back();
  topic.name = GroupMember::kTopic;
  for (const auto& [index, offset] : offsets)
    topic.partitions.push_back({index, offset, kNoLeaderEpoch, "", {}});
  ask<kafka::OffsetCommitResponse>(
      9, request, [this, offsets, is_old, asked = oracle_.now()](const auto& response) {
        const KafkaError error = response ? response->topics.at(0).partitions.at(0).error_code
                                          : KafkaError::kCoordinatorNotAvailable;
        const bool is_expected = is_old && error == KafkaError::kIllegalGeneration;
        if (!is_expected && is_well(error)) {
          for (const auto& [index, offset] : offsets)
            oracle_.on_committed(number_, index, offset, asked);
          if (process_.heartbeat_at)
            process_.known_until = *process_.heartbeat_at + std::chrono::milliseconds(kSessionMs);
        }
        go_on(pause(kStepPauseMs));
      });
}

// --- Membership ---

void MixedMember::heartbeat() {
  kafka::ConsumerGroupHeartbeatRequest request;
  request.group_id = kGroup;
  request.member_id = process_.id;
  request.member_epoch = process_.epoch;
  request.instance_id = instance_;
  if (process_.must_send_all) {
    request.rebalance_timeout_ms = kRebalanceMs;
    request.subscribed_topic_names.emplace(uses_pattern_ ? 0 : 1, GroupMember::kTopic);
    if (uses_pattern_) request.subscribed_topic_regex = "sha.*";
    if (prefers_range_) request.server_assignor = "range";
    std::set<PartitionIndex> owned = process_.assigned;
    for (const auto& [partition, position] : process_.positions) owned.insert(partition);
    request.topic_partitions.emplace();
    if (!owned.empty())
      request.topic_partitions->push_back({plan_.topic_id, {owned.begin(), owned.end()}, {}});
  }
  ask<ConsumerGroupHeartbeatResponse>(1, request, [this](const auto& response) {
    const bool is_late = repeats_heartbeats_ && client_.random().chance(1, kHeartbeatTimeoutEvery);
    if (response && !is_late) on_heartbeat(*response);
    go_on(pause(kStepPauseMs));
  });
}

void MixedMember::on_heartbeat(const ConsumerGroupHeartbeatResponse& response) {
  if (!is_well(response.error_code)) return;
  process_.must_send_all = process_.must_join = false;
  process_.epoch = response.member_epoch;
  if (!response.assignment) return;
  std::set<PartitionIndex> partitions;
  for (const auto& topic : response.assignment->topic_partitions)
    partitions.insert(topic.partitions.begin(), topic.partitions.end());
  on_assigned(std::move(partitions));
}

void MixedMember::leave() {
  if (process_.is_classic) return classic_leave();
  kafka::ConsumerGroupHeartbeatRequest request;
  request.group_id = kGroup;
  request.member_id = process_.id;
  request.member_epoch = instance_ ? -2 : -1;
  request.instance_id = instance_;
  ask<ConsumerGroupHeartbeatResponse>(1, request, [this](const auto&) {
    start_process();
    go_on(pause(kAwayMaxMs / 4));
  });
}

void MixedMember::do_something_odd() {
  switch (client_.random().below(3)) {
    case 0:
      return leave();
    case 1:  // crashes, and a new process takes its place
      start_process();
      return go_on(pause(kAwayMaxMs));
    default:  // pauses, and then continues unaware
      return go_on(pause(kAwayMaxMs));
  }
}

void MixedMember::vanish_for_good() {
  start_process();
}

std::optional<MixedMember::Assignment> MixedMember::assignment() const {
  if (process_.must_join || has_to_give_up() || last_error_ != KafkaError::kNone)
    return std::nullopt;
  return Assignment{process_.epoch, process_.assigned};
}

std::string MixedMember::describe() const {
  return fmt::format(
      "mixed member {} ({}{}): epoch {}, {} partitions assigned, {} read, coordinator {}, last "
      "error {}",
      number_, process_.is_classic ? "classic" : "consumer", process_.must_join ? ", joining" : "",
      process_.epoch, process_.assigned.size(), process_.positions.size(),
      coordinator_ ? coordinator_->value() : -1, static_cast<int>(last_error_));
}

// --- The classic protocol ---

void MixedMember::join() {
  if (is_eager_) process_.assigned.clear();
  give_up();
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = kSessionMs;
  request.rebalance_timeout_ms = kRebalanceMs;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  request.protocol_type = "consumer";
  request.protocols = {{"in turns", subscription_with(process_.assigned), {}}};
  ask<kafka::JoinGroupResponse>(9, request, [this](const auto& response) {
    if (response && response->error_code == KafkaError::kMemberIdRequired)
      process_.id = response->member_id;
    if (!response || !is_well(response->error_code)) return go_on(pause(kStepPauseMs));
    process_.id = response->member_id;
    sync(*response);
  });
}

void MixedMember::sync(const kafka::JoinGroupResponse& joined) {
  kafka::SyncGroupRequest request;
  request.group_id = kGroup;
  request.generation_id = joined.generation_id;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  request.protocol_type = joined.protocol_type;
  request.protocol_name = joined.protocol_name;
  if (joined.leader == process_.id && !joined.skip_assignment)
    assign_cooperatively(joined, plan_.partitions, request);
  ask<kafka::SyncGroupResponse>(
      5, request, [this, generation = joined.generation_id](const auto& response) {
        if (response && is_well(response->error_code)) {
          const auto assignment = kafka::decode_assignment(response->assignment);
          std::set<PartitionIndex> partitions;
          for (const auto& topic : assignment->topics)
            partitions.insert(topic.partitions.begin(), topic.partitions.end());
          const bool has_lost_some = !std::ranges::includes(partitions, process_.assigned);
          process_.epoch = generation;
          process_.must_join = has_lost_some;
          on_assigned(std::move(partitions));
        }
        go_on(pause(kStepPauseMs));
      });
}

void MixedMember::classic_heartbeat() {
  kafka::HeartbeatRequest request;
  request.group_id = kGroup;
  request.generation_id = process_.epoch;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  ask<kafka::HeartbeatResponse>(4, request, [this, sent = now()](const auto& response) {
    if (response && is_well(response->error_code)) process_.heartbeat_at = sent;
    go_on(pause(kStepPauseMs));
  });
}

/// Static members send no LeaveGroup.
void MixedMember::classic_leave() {
  const auto restart = [this](const auto&) {
    start_process();
    go_on(pause(kSessionMs / 2));
  };
  if (instance_ || process_.id.empty()) return restart(0);
  kafka::LeaveGroupRequest request;
  request.group_id = kGroup;
  request.members = {{process_.id, std::nullopt, std::nullopt, {}}};
  ask<kafka::LeaveGroupResponse>(5, request, restart);
}

}  // namespace millrace::sim
