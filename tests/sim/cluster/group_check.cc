#include <fmt/format.h>

#include "broker/groups/group_host.h"
#include "broker/groups/group_records.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

constexpr Duration kTellTime = std::chrono::seconds(30);

/// What the partition of __consumer_offsets on this disk says below `end`.
GroupOffsets stored_offsets(SimFileSystem& disk, Offset end) {
  GroupOffsets offsets;
  const auto take = [&](ByteView key, std::optional<ByteView> value) {
    const auto decoded = broker::decode_group_record(key, value);
    CHECK_MSG(decoded, to_string(decoded.error()));
    const auto* const record = std::get_if<broker::OffsetRecord>(&*decoded);
    if (record == nullptr || record->partition.first == kTransactionalTopic) return;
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

/// G7: when nobody changes anything any more, the coordinator says what its partition has, whatever
/// clients were told of their requests.
void ClusterWorld::check_offsets() {
  if (!group_operator_) return;
  group_operator_->ask_offsets();
  if (!run_until(kTellTime, [&] { return group_operator_->offsets().has_value(); }))
    oracle_.violate("G7: nobody tells the offsets of the groups");
  for (auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (const auto& stats : broker.process->partition_stats()) {
      if (stats.topic != broker::kOffsetsTopic || !stats.is_leader) continue;
      const GroupOffsets stored = stored_offsets(*broker.machine.disk, stats.high_watermark);
      const GroupOffsets told = *group_operator_->offsets();
      if (told == stored) continue;
      oracle_.violate(fmt::format("G7: the coordinator on node {} tells{}\nand its partition has{}",
                                  id.value(), text_of(told), text_of(stored)));
    }
  }
}

}  // namespace millrace::sim
