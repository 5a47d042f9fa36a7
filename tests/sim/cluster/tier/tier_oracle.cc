#include "tests/sim/cluster/tier/tier_oracle.h"

#include <fmt/format.h>

#include "broker/remote/tier_reader.h"
#include "storage/tier/index_codec.h"

namespace millrace::sim {

void TierOracle::on_image(const controller::MetadataImage& image) {
  std::erase_if(tiers_, [&](const auto& each) { return image.tier(each.first) == nullptr; });
  for (const auto& [id, state] : image.tiers()) {
    Tier& tier = tiers_[id];
    if (tier.state == state) continue;
    cluster_.say(fmt::format("tier of {}-{}: [{}, {})", image.topic(id.topic_id)->name,
                             id.partition.value(), state.start.value(), state.end.value()));
    if (state.start < tier.state.start || state.end < tier.state.end)
      cluster_.violate("S1: the start or the end of a tier has fallen");
    if (state.start >= tier.checked_end) tier = {state, state.start, {}};
    tier.state = state;
    if (!state.is_empty()) check_part(id, tier, broker::manifest_entry(state));
    spanning_transactions_ += tier.is_aborted.size();
  }
}

void TierOracle::check_part(const TopicPartitionId& id, Tier& tier,
                            const storage::TierEntry& entry) {
  const auto& objects = cluster_.bucket().store.objects;
  if (!objects.contains(entry.name))
    return cluster_.violate("S1: a committed tier lacks " + entry.name);
  const SharedBytes stored = objects.at(entry.name).slice(entry.position, entry.stored_bytes);
  if (entry.kind == storage::TierPart::kBlock) {
    const auto block = storage::decode_block(stored, entry);
    return block ? check_block(id, tier, *block) : cluster_.violate("S1: " + block.error().message);
  }
  const auto index = storage::decode_index(stored, entry);
  if (!index) return cluster_.violate("S1: " + index.error().message);
  pages_ += entry.kind == storage::TierPart::kPage ? 1 : 0;
  for (const storage::TierEntry& each : index->entries_from(tier.checked_end))
    check_part(id, tier, each);
}

void TierOracle::check_block(const TopicPartitionId& id, Tier& tier,
                             const storage::TierBlock& block) {
  const storage::AbortedBatches aborted(block.aborted);
  for (ByteView rest = block.batches.view(); !rest.empty();) {
    const kafka::BatchHeader header = kafka::read_batch_header(rest);
    const auto marker = kafka::read_marker(header, rest.first(header.total_bytes()));
    rest = rest.subspan(header.total_bytes());
    if (header.end_offset() <= tier.checked_end) continue;
    // S2: the tier has what consumers read and what producers were told.
    if (id.topic_id == cluster_.clients().topic_id)
      cluster_.oracle().on_read(id, tier.checked_end, header);
    tier.checked_end = header.end_offset();
    if (!header.is_transactional() || header.record_count == 0) continue;
    const bool is_aborted = marker ? !marker->is_commit : aborted.transaction_of(header) != nullptr;
    if (tier.is_aborted.emplace(header.producer_id, is_aborted).first->second != is_aborted)
      cluster_.violate(fmt::format("S3: the transaction at offset {} of a tier has two outcomes",
                                   header.base_offset.value()));
    if (marker) tier.is_aborted.erase(header.producer_id);
  }
}

}  // namespace millrace::sim
