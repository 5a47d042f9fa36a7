#include "broker/groups/consumer/member_commits.h"

#include <algorithm>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

constexpr std::int16_t kCommitWithMemberEpoch = 9;

bool has_held_since(const MemberAssignment& assignment, const TopicPartitionId& id,
                    MemberEpoch epoch) {
  const HeldPartitions& held =
      assignment.assigned.contains(id) ? assignment.assigned : assignment.revoking;
  const auto found = held.find(id);
  return found != held.end() && found->second <= epoch;
}

}  // namespace

KafkaError check_member_commit(const ConsumerGroup& group, const CommitOffsets& request,
                               std::int16_t version) {
  if (request.generation < 0 && group.members().empty()) return KafkaError::kNone;
  // A producer need not name its consumer.
  if (request.transaction && request.generation < 0 && request.member_id.empty() &&
      !request.instance_id)
    return KafkaError::kNone;
  const ConsumerMember* const member = group.member(request.member_id);
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  const bool knows_generations_only = request.transaction || member->profile.classic;
  if (!knows_generations_only && version < kCommitWithMemberEpoch)
    return KafkaError::kUnsupportedVersion;
  const MemberAssignment& current = member->assignment;
  const MemberEpoch epoch(request.generation);
  const auto is_still_held = [&](const auto& each) {
    return planted(Bug::kStaleEpochCommits) ||
           has_held_since(current, {each.second.topic_id, each.first.second}, epoch);
  };
  if (epoch == current.epoch ||
      (epoch < current.epoch && std::ranges::all_of(request.offsets, is_still_held)))
    return KafkaError::kNone;
  return knows_generations_only ? KafkaError::kIllegalGeneration : KafkaError::kStaleMemberEpoch;
}

KafkaError check_member_fetch(const ConsumerGroup& group, const FetchOffsets& request) {
  if (request.member_id.empty() && request.member_epoch < 0) return KafkaError::kNone;
  const ConsumerMember* const member = group.member(request.member_id);
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  if (MemberEpoch(request.member_epoch) == member->assignment.epoch) return KafkaError::kNone;
  return member->profile.classic ? KafkaError::kIllegalGeneration : KafkaError::kStaleMemberEpoch;
}

}  // namespace millrace::broker
