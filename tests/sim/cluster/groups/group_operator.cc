#include "tests/sim/cluster/groups/group_operator.h"

#include <fmt/format.h>

#include "proto/kafka/messages/delete_groups.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_delete.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "tests/sim/cluster/groups/group_member.h"
#include "tests/sim/cluster/groups/mixed_member.h"

namespace millrace::sim {
namespace {

using kafka::KafkaError;

/// Enough groups that, for some of them, the last change is one that failed.
constexpr int kGroups = 10;
constexpr std::int64_t kPauseMaxMs = 200;

std::string group_name(std::uint64_t number) {
  return fmt::format("operated-{}", number);
}

}  // namespace

GroupOperator::GroupOperator(const ClientSurroundings& around, Random random,
                             std::int32_t partitions)
    : client_(around, random), partition_count_(partitions) {
  next();
}

void GroupOperator::go_on() {
  const std::chrono::milliseconds pause(client_.random().between(1, kPauseMaxMs));
  client_.around().scheduler.after(pause, [this] { next(); });
}

void GroupOperator::next() {
  if (is_finished_ && unasked_.empty()) return go_on();
  if (!coordinator_) return find_coordinator();
  if (is_finished_) return fetch(*unasked_.begin());
  change();
}

void GroupOperator::find_coordinator() {
  kafka::FindCoordinatorRequest request;
  request.key = GroupMember::kGroup;  // __consumer_offsets has one partition
  const auto& brokers = client_.around().brokers;
  client_.ask<kafka::FindCoordinatorResponse>(
      brokers[client_.random().below(brokers.size())], 3, request, [this](const auto& response) {
        if (response && response->error_code == KafkaError::kNone) coordinator_ = response->node_id;
        go_on();
      });
}

void GroupOperator::change() {
  const std::string group = group_name(client_.random().below(kGroups));
  switch (client_.random().below(8)) {
    case 0:
      return delete_group(group);
    case 1:
      return delete_offset(group);
    default:
      return commit(group);
  }
}

void GroupOperator::commit(const std::string& group) {
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  auto& topic = request.topics.emplace_back();
  topic.name = GroupMember::kTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = PartitionIndex(static_cast<std::int32_t>(
      client_.random().below(static_cast<std::uint64_t>(partition_count_))));
  partition.committed_offset = Offset(client_.random().between(0, 1'000'000));
  partition.committed_metadata = "";
  client_.ask<kafka::OffsetCommitResponse>(*coordinator_, 9, request, [this](const auto& response) {
    const bool is_well =
        response && response->topics.at(0).partitions.at(0).error_code == KafkaError::kNone;
    if (!is_well) coordinator_.reset();
    go_on();
  });
}

void GroupOperator::delete_offset(const std::string& group) {
  kafka::OffsetDeleteRequest request;
  request.group_id = group;
  request.topics = {{GroupMember::kTopic, {{PartitionIndex(0), {}}}, {}}};
  client_.ask<kafka::OffsetDeleteResponse>(*coordinator_, 0, request, [this](const auto& response) {
    if (!response) coordinator_.reset();
    go_on();
  });
}

void GroupOperator::delete_group(const std::string& group) {
  kafka::DeleteGroupsRequest request;
  request.groups_names = {group};
  client_.ask<kafka::DeleteGroupsResponse>(*coordinator_, 2, request, [this](const auto& response) {
    if (!response) coordinator_.reset();
    go_on();
  });
}

void GroupOperator::ask_offsets(bool has_mixed_group) {
  told_.clear();
  for (int i = 0; i < kGroups; ++i) unasked_.insert(group_name(static_cast<std::uint64_t>(i)));
  unasked_.insert(GroupMember::kGroup);
  if (has_mixed_group) unasked_.insert(MixedMember::kGroup);
}

void GroupOperator::fetch(const std::string& group) {
  kafka::OffsetFetchRequest request;
  request.group_id = group;
  request.topics.reset();  // all
  client_.ask<kafka::OffsetFetchResponse>(
      *coordinator_, 7, request, [this, group](const auto& response) {
        if (response && response->error_code == KafkaError::kNone) {
          for (const auto& topic : response->topics) {
            for (const auto& each : topic.partitions)
              told_[group][{topic.name, each.partition_index}] = each.committed_offset;
          }
          unasked_.erase(group);
        } else {
          coordinator_.reset();
        }
        go_on();
      });
}

std::optional<GroupOffsets> GroupOperator::offsets() const {
  return unasked_.empty() ? std::optional(told_) : std::nullopt;
}

}  // namespace millrace::sim
