#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/coordination/coordinator_topics.h"
#include "broker/groups/group_records.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

constexpr Duration kTellTime = std::chrono::seconds(30);
constexpr int kMixedMembers = 3;
/// Longer than any session or rebalance timeout, to show that a stable group stays stable.
constexpr Duration kStaysSettledTime = std::chrono::seconds(4);

/// Returns the committed offsets that this disk's partition of __consumer_offsets has below `end`.
GroupOffsets stored_offsets(SimFileSystem& disk, Offset end) {
  GroupOffsets offsets;
  const auto take = [&](ByteView key, std::optional<ByteView> value) {
    const auto decoded = broker::decode_group_record(key, value);
    CHECK_MSG(decoded, to_string(decoded.error()));
    const auto* const record = std::get_if<broker::OffsetRecord>(&*decoded);
    if (record == nullptr || record->partition.first == kTransactionalTopic) return;
    if (record->group_id == kWorkersGroup) return;  // its start offsets still change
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

void ClusterWorld::start_mixed_group(std::int32_t partitions) {
  MixedMember::Plan plan{quorum_->committed()->topic(std::string_view(GroupMember::kTopic))->id,
                         partitions, std::nullopt};
  if (random_.chance(2, 3))
    plan.protocol_period = std::chrono::milliseconds(random_.between(2'000, 8'000));
  for (int number = 1; number <= kMixedMembers; ++number)
    mixed_members_.push_back(
        std::make_unique<MixedMember>(*clients_, random_.fork(), mixed_oracle_, number, plan));
}

/// G5: the remaining members are assigned all partitions in one epoch, and the group stays stable.
void ClusterWorld::check_mixed_group() {
  if (mixed_members_.empty()) return;
  for (auto& each : mixed_members_) each->calm();
  const std::size_t left = mixed_members_.size() - random_.below(2);
  if (left < mixed_members_.size()) mixed_members_.back()->vanish_for_good();
  const std::size_t partitions =
      quorum_->committed()->topic(std::string_view(GroupMember::kTopic))->partitions.size();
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
  auto unsettled_at = scheduler_.now();
  const bool stays_settled = run_until(2 * kTellTime, [&] {
    if (!is_settled()) unsettled_at = scheduler_.now();
    return scheduler_.now() - unsettled_at >= kStaysSettledTime;
  });
  if (!stays_settled)
    oracle_.violate("G5: the members of the mixed group do not come to share its partitions");
  for (auto& each : mixed_members_) each->vanish_for_good();
}

/// G7: once all changes have stopped, the coordinator returns the offsets that its partition
/// stores, regardless of the responses that clients got earlier.
void ClusterWorld::check_offsets() {
  if (!group_operator_) return;
  group_operator_->ask_offsets(plan_.has_mixed_group);
  if (!run_until(kTellTime, [&] { return group_operator_->offsets().has_value(); }))
    oracle_.violate("G7: nobody tells the offsets of the groups");
  for (auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (const auto& stats : broker.process->partition_stats()) {
      if (stats.topic != broker::kOffsetsTopic || !stats.is_leader) continue;
      GroupOffsets stored = stored_offsets(*broker.machine.disk, stats.high_watermark);
      stored.erase(kMirroredGroup);  // X7 checks that one
      const GroupOffsets told = *group_operator_->offsets();
      if (told == stored) continue;
      oracle_.violate(fmt::format("G7: the coordinator on node {} tells{}\nand its partition has{}",
                                  id.value(), text_of(told), text_of(stored)));
    }
  }
}

}  // namespace millrace::sim
