#include "tests/sim/cluster/groups/group_member.h"

#include <fmt/format.h>

#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/heartbeat.h"
#include "proto/kafka/messages/leave_group.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/sync_group.h"

namespace millrace::sim {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr Duration kMemberRetryPause = milliseconds(100);
constexpr std::int32_t kSessionMs = 2'000;
constexpr std::int32_t kRebalanceMs = 3'000;
/// The coordinator responds to JoinGroup only when all members have joined.
constexpr Duration kJoinTimeout = milliseconds(kRebalanceMs + 5'000);
constexpr Duration kAwayMax = milliseconds(5'000);
constexpr std::uint64_t kOddEvery = 40;  // steps

/// One byte per partition. The format is free, because brokers treat an assignment as opaque.
SharedBytes encode(const std::vector<PartitionIndex>& partitions) {
  std::vector<std::uint8_t> bytes;
  bytes.reserve(partitions.size());
  for (const PartitionIndex each : partitions)
    bytes.push_back(static_cast<std::uint8_t>(each.value()));
  return SharedBytes::own(std::move(bytes));
}

std::vector<PartitionIndex> decode(const SharedBytes& bytes) {
  std::vector<PartitionIndex> partitions;
  for (const std::uint8_t each : bytes.view()) partitions.emplace_back(each);
  return partitions;
}

}  // namespace

GroupMember::GroupMember(const ClientSurroundings& around, Random random, GroupOracle& oracle,
                         int number, std::int32_t partitions)
    : client_(around, random),
      oracle_(oracle),
      number_(number),
      partition_count_(partitions),
      instance_(client_.random().chance(1, 3) ? std::optional(fmt::format("instance-{}", number))
                                              : std::nullopt) {
  next();
}

template <class Response, class Request, class Done>
void GroupMember::ask(std::int16_t version, const Request& request, Done done) {
  const bool is_join = std::is_same_v<Request, kafka::JoinGroupRequest>;
  client_.ask<Response>(
      *coordinator_, version, request,
      [this, life = life_, done = std::move(done)](std::optional<Response> response) mutable {
        if (life != life_) return;
        if (!response) coordinator_.reset();
        done(std::move(response));
      },
      is_join ? kJoinTimeout : kRequestTimeout);
}

void GroupMember::go_on(Duration pause) {
  client_.around().scheduler.after(pause, [this, life = life_] {
    if (life == life_) next();
  });
}

void GroupMember::next() {
  if (!coordinator_) return find_coordinator();
  if (!is_member_) return join();
  if (!positions_) return fetch_offsets();
  if (is_restless_ && client_.random().chance(1, kOddEvery)) return do_something_odd();
  client_.random().chance(1, 2) ? commit() : heartbeat();
}

bool GroupMember::is_well(KafkaError error) {
  last_error_ = error;
  switch (error) {
    case KafkaError::kNone:
      return true;
    case KafkaError::kNotCoordinator:
    case KafkaError::kCoordinatorNotAvailable:
      coordinator_.reset();
      return false;
    case KafkaError::kUnknownMemberId:
    case KafkaError::kFencedInstanceId:
      forget_membership();
      return false;
    case KafkaError::kIllegalGeneration:
    case KafkaError::kRebalanceInProgress:
      is_member_ = false;
      return false;
    default:
      return false;
  }
}

void GroupMember::forget_membership() {
  is_member_ = false;
  id_.clear();
  generation_ = -1;
}

void GroupMember::find_coordinator() {
  kafka::FindCoordinatorRequest request;
  request.key = kGroup;
  const auto& brokers = client_.around().brokers;
  client_.ask<kafka::FindCoordinatorResponse>(
      brokers[client_.random().below(brokers.size())], 3, request,
      [this, life = life_](const auto& response) {
        if (life != life_) return;
        const bool is_found = response && response->error_code == KafkaError::kNone;
        if (is_found) coordinator_ = response->node_id;
        go_on(is_found ? Duration(0) : kMemberRetryPause);
      });
}

void GroupMember::join() {
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = kSessionMs;
  request.rebalance_timeout_ms = kRebalanceMs;
  request.member_id = id_;
  request.group_instance_id = instance_;
  request.protocol_type = "consumer";
  request.protocols = {{"by hand", SharedBytes::copy_of(as_bytes("t")), {}}};
  ask<kafka::JoinGroupResponse>(9, request, [this](const auto& response) { on_joined(response); });
}

void GroupMember::on_joined(const std::optional<kafka::JoinGroupResponse>& response) {
  if (!response) return go_on(kMemberRetryPause);
  if (response->error_code == KafkaError::kMemberIdRequired) {
    id_ = response->member_id;
    return go_on(Duration(0));
  }
  if (!is_well(response->error_code)) return go_on(kMemberRetryPause);
  id_ = response->member_id;
  generation_ = response->generation_id;
  sync(*response);
}

void GroupMember::sync(const kafka::JoinGroupResponse& joined) {
  kafka::SyncGroupRequest request;
  request.group_id = kGroup;
  request.generation_id = generation_;
  request.member_id = id_;
  request.group_instance_id = instance_;
  request.protocol_type = joined.protocol_type;
  request.protocol_name = joined.protocol_name;
  if (joined.leader == id_ && !joined.skip_assignment) {
    std::vector<std::vector<PartitionIndex>> shares(joined.members.size());
    for (std::int32_t i = 0; i < partition_count_; ++i)
      shares[static_cast<std::size_t>(i) % shares.size()].emplace_back(i);
    for (std::size_t i = 0; i < shares.size(); ++i)
      request.assignments.push_back({joined.members[i].member_id, encode(shares[i]), {}});
  }
  ask<kafka::SyncGroupResponse>(5, request, [this, asked = oracle_.now()](const auto& response) {
    if (response && is_well(response->error_code)) {
      held_ = decode(response->assignment);
      oracle_.on_assigned(number_, generation_, held_, asked);
      is_member_ = true;
      positions_.reset();
    }
    go_on(is_member_ ? Duration(0) : kMemberRetryPause);
  });
}

void GroupMember::fetch_offsets() {
  if (held_.empty()) {
    positions_.emplace();
    return go_on(Duration(0));
  }
  kafka::OffsetFetchRequest request;
  request.group_id = kGroup;
  request.topics = {{kTopic, held_, {}}};
  ask<kafka::OffsetFetchResponse>(7, request, [this, asked = oracle_.now()](const auto& response) {
    if (response && is_well(response->error_code)) {
      positions_.emplace();
      for (const auto& each : response->topics.at(0).partitions) {
        oracle_.on_fetched(generation_, each.partition_index, each.committed_offset, asked);
        (*positions_)[each.partition_index] = std::max(Offset(0), each.committed_offset);
      }
    }
    go_on(positions_ ? Duration(0) : kMemberRetryPause);
  });
}

void GroupMember::commit() {
  kafka::OffsetCommitRequest request;
  request.group_id = kGroup;
  request.generation_id_or_member_epoch = generation_;
  request.member_id = id_;
  request.group_instance_id = instance_;
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  for (auto& [index, position] : *positions_) {
    position = position + client_.random().between(1, 5);
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = index;
    partition.committed_offset = position;
    partition.committed_metadata = "";
  }
  if (topic.partitions.empty()) return heartbeat();
  ask<kafka::OffsetCommitResponse>(
      9, request,
      [this, generation = generation_, committed = *positions_,
       asked = oracle_.now()](const auto& response) {
        if (response) {
          for (const auto& each : response->topics.at(0).partitions) {
            if (!is_well(each.error_code)) continue;
            oracle_.on_committed(generation, each.partition_index,
                                 committed.at(each.partition_index), asked);
            committed_in_ = generation;
          }
        }
        go_on(Duration(client_.random().between(10'000'000, 300'000'000)));
      });
}

void GroupMember::heartbeat() {
  kafka::HeartbeatRequest request;
  request.group_id = kGroup;
  request.generation_id = generation_;
  request.member_id = id_;
  request.group_instance_id = instance_;
  ask<kafka::HeartbeatResponse>(4, request, [this](const auto& response) {
    if (response && is_well(response->error_code) && held_.empty()) committed_in_ = generation_;
    go_on(Duration(client_.random().between(10'000'000, 500'000'000)));
  });
}

void GroupMember::leave() {
  kafka::LeaveGroupRequest request;
  request.group_id = kGroup;
  request.members = {{id_, instance_, std::nullopt, {}}};
  ask<kafka::LeaveGroupResponse>(5, request, [this](const auto&) {
    forget_membership();
    go_on(Duration(client_.random().between(0, kAwayMax.count())));
  });
}

void GroupMember::do_something_odd() {
  const Duration pause(client_.random().between(0, kAwayMax.count()));
  switch (client_.random().below(3)) {
    case 0:
      return leave();
    case 1:  // crashes, and a new process takes its place
      ++life_;
      forget_membership();
      return go_on(pause);
    default:  // pauses, and then continues unaware
      return go_on(pause);
  }
}

void GroupMember::vanish_for_good() {
  ++life_;
  forget_membership();
}

std::optional<GroupMember::Assignment> GroupMember::assignment() const {
  if (!is_member_ || committed_in_ != generation_) return std::nullopt;
  return Assignment{generation_, held_};
}

std::string GroupMember::describe() const {
  return fmt::format("member {} ({}): generation {}, {} partitions, coordinator {}, last error {}",
                     number_, is_member_ ? "in the group" : "outside", generation_, held_.size(),
                     coordinator_ ? coordinator_->value() : -1, static_cast<int>(last_error_));
}

}  // namespace millrace::sim
