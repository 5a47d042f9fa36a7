#include "tests/sim/cluster/groups/group_scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/coordination/coordinator_topics.h"
#include "broker/coordination/log_records.h"
#include "broker/groups/group_records.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

constexpr int kMembers = 3;
constexpr std::int32_t kGroupPartitions = 4;
/// Without faults, the members have all partitions assigned within this time.
constexpr Duration kSettleTime = std::chrono::seconds(30);
/// Longer than any session or rebalance timeout, to show that a stable group stays stable.
constexpr Duration kStaysSettledTime = std::chrono::seconds(4);

/// Returns the offsets in the groups' topic that this disk's partition of __consumer_offsets has
/// below `end`.
GroupOffsets stored_offsets(SimFileSystem& disk, Offset end) {
  GroupOffsets offsets;
  const auto take = [&](ByteView key, std::optional<ByteView> value) {
    const auto decoded = broker::decode_group_record(key, value);
    CHECK_MSG(decoded, to_string(decoded.error()));
    const auto* const record = std::get_if<broker::OffsetRecord>(&*decoded);
    if (record == nullptr || record->partition.first != GroupMember::kTopic) return;
    if (record->committed) {
      offsets[record->group_id][record->partition] = record->committed->offset;
    } else {
      offsets[record->group_id].erase(record->partition);
    }
  };
  for (const auto& batch : stored_batches(disk, broker::kOffsetsTopic, PartitionIndex(0))) {
    if (batch.header.end_offset() > end) break;
    const auto file = storage::read_whole_file(disk, batch.file);
    CHECK(file && *file);
    const ByteView bytes = ByteView(**file).subspan(batch.position, batch.header.total_bytes());
    CHECK(broker::visit_records(BytesChain(SharedBytes::copy_of(bytes)), Offset(0), take));
  }
  std::erase_if(offsets, [](const auto& each) { return each.second.empty(); });
  return offsets;
}

std::string text_of(const GroupOffsets& offsets) {
  std::string text;
  for (const auto& [group, committed] : offsets) {
    for (const auto& [partition, offset] : committed)
      text += fmt::format(" {}/{}:{}", group, partition.second.value(), offset.value());
  }
  return text;
}

}  // namespace

controller::NewTopic GroupScenario::topic(const ClusterPlan& /*plan*/) {
  return {GroupMember::kTopic, kGroupPartitions, 3};
}

void GroupScenario::start() {
  for (int number = 1; number <= kMembers; ++number) {
    members_.push_back(std::make_unique<GroupMember>(cluster_.clients(), random_.fork(),
                                                     group_oracle_, number, kGroupPartitions));
  }
  group_operator_ =
      std::make_unique<GroupOperator>(cluster_.clients(), random_.fork(), kGroupPartitions);
  if (cluster_.plan().has_mixed_group) start_mixed_group();
}

void GroupScenario::start_mixed_group() {
  MixedMember::Plan plan{cluster_.topic(GroupMember::kTopic)->id, kGroupPartitions, std::nullopt};
  if (random_.chance(2, 3))
    plan.protocol_period = std::chrono::milliseconds(random_.between(2'000, 8'000));
  for (int number = 1; number <= kMembers; ++number)
    mixed_members_.push_back(std::make_unique<MixedMember>(cluster_.clients(), random_.fork(),
                                                           mixed_oracle_, number, plan));
}

/// G5: however the other members ended, the remaining ones are assigned all partitions.
void GroupScenario::finish() {
  for (auto& each : members_) each->calm();
  const bool one_vanishes = random_.chance(1, 3);
  if (one_vanishes) members_.back()->vanish_for_good();
  if (!cluster_.run_until(kSettleTime, [&] { return has_settled_group(); }))
    cluster_.violate("G5: the members of the group do not come to share its partitions");
  for (auto& each : members_) each->vanish_for_good();
  check_mixed_group();
}

bool GroupScenario::has_settled_group() const {
  std::set<PartitionIndex> read;
  std::set<std::int32_t> generations;
  for (const auto& each : members_) {
    const auto assignment = each->assignment();
    if (!assignment) continue;
    generations.insert(assignment->generation);
    read.insert(assignment->partitions.begin(), assignment->partitions.end());
  }
  return generations.size() == 1 && read.size() == std::size_t{kGroupPartitions};
}

/// G5: the remaining members are assigned all partitions in one epoch, and the group stays stable.
void GroupScenario::check_mixed_group() {
  if (mixed_members_.empty()) return;
  for (auto& each : mixed_members_) each->calm();
  const std::size_t left = mixed_members_.size() - random_.below(2);
  if (left < mixed_members_.size()) mixed_members_.back()->vanish_for_good();
  const std::size_t partitions = cluster_.topic(GroupMember::kTopic)->partitions.size();
  const auto is_settled = [&] {
    std::set<std::int32_t> epochs;
    std::multiset<PartitionIndex> read;
    for (std::size_t i = 0; i < left; ++i) {
      const auto assignment = mixed_members_[i]->assignment();
      if (!assignment) return false;
      epochs.insert(assignment->epoch);
      read.insert(assignment->partitions.begin(), assignment->partitions.end());
    }
    return epochs.size() == 1 && read.size() == partitions &&
           std::ranges::adjacent_find(read) == read.end();
  };
  auto unsettled_at = cluster_.now();
  const bool stays_settled = cluster_.run_until(2 * kSettleTime, [&] {
    if (!is_settled()) unsettled_at = cluster_.now();
    return cluster_.now() - unsettled_at >= kStaysSettledTime;
  });
  if (!stays_settled)
    cluster_.violate("G5: the members of the mixed group do not come to share its partitions");
  for (auto& each : mixed_members_) each->vanish_for_good();
}

/// G7: once all changes have stopped, the coordinator returns the offsets that its partition
/// stores, regardless of the responses that clients got earlier.
void GroupScenario::check_idle() {
  group_operator_->ask_offsets(cluster_.plan().has_mixed_group);
  if (!cluster_.run_until(kSettleTime, [&] { return group_operator_->offsets().has_value(); }))
    cluster_.violate("G7: no coordinator returns the offsets of the groups");
  for (const auto& [id, stats] : cluster_.all_replicas()) {
    if (stats.topic != broker::kOffsetsTopic || !stats.is_leader) continue;
    GroupOffsets stored = stored_offsets(cluster_.disk(id), stats.high_watermark);
    const GroupOffsets fetched = *group_operator_->offsets();
    if (fetched == stored) continue;
    cluster_.violate(
        fmt::format("G7: the coordinator on node {} returns{}\nand its partition has{}", id.value(),
                    text_of(fetched), text_of(stored)));
  }
}

void GroupScenario::add_counts(EventCounts& counts) const {
  counts.add("offset commits", group_oracle_.commits() + mixed_oracle_.commits());
}

std::string GroupScenario::describe() const {
  std::string text;
  for (const auto& each : members_) text += each->describe() + "\n";
  for (const auto& each : mixed_members_) text += each->describe() + "\n";
  return text;
}

}  // namespace millrace::sim
