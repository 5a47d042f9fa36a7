#include "tests/sim/cluster/tier/tier_oracle.h"

#include <fmt/format.h>

#include "broker/coordination/log_records.h"
#include "broker/remote/tier_reader.h"
#include "storage/tier/index_codec.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/tier/bucket_parts.h"

namespace millrace::sim {

void TierOracle::on_image(const controller::MetadataImage& image) {
  std::erase_if(tiers_, [&](const auto& each) { return image.tier(each.first) == nullptr; });
  for (const auto& [id, state] : image.tiers()) {
    Tier& tier = tiers_[id];
    // Compaction may remove markers while nothing is uploaded.
    const controller::Topic& topic = *image.topic(id.topic_id);
    if (!topic.is_backed_up() && topic.configs.contains("cleanup.policy")) tier.is_aborted.clear();
    if (tier.state == state) continue;
    cluster_.say(fmt::format("tier of {}-{}: [{}, {})", image.topic(id.topic_id)->name,
                             id.partition.value(), state.start.value(), state.end.value()));
    if (state.start < tier.state.start || state.end < tier.state.end)
      cluster_.violate("S1: the start or the end of a tier has fallen");
    // A merge has replaced objects. compare_keys() checks those of compacted topics.
    if (state.end == tier.state.end && state.manifest != tier.state.manifest &&
        !topic.configs.contains("cleanup.policy")) {
      Tier again{state, state.start, {}};
      visit_blocks(state, state.start,
                   [&, id = id](const auto& block) { check_block(id, again, block); });
      ++merges_;
    }
    if (state.start >= tier.checked_end) tier = {state, state.start, {}};
    tier.state = state;
    visit_blocks(state, tier.checked_end,
                 [&, id = id](const auto& block) { check_block(id, tier, block); });
    spanning_transactions_ += tier.is_aborted.size();
  }
}

void TierOracle::visit_blocks(const controller::TierState& state, Offset from,
                              const std::function<void(const storage::TierBlock&)>& visit) {
  if (state.is_empty()) return;
  visit_parts(cluster_, broker::manifest_entry(state), from, storage::TierPart::kBlock,
              [&](const auto& entry, const SharedBytes& stored) {
                pages_ += entry.kind == storage::TierPart::kPage ? 1 : 0;
                if (entry.kind != storage::TierPart::kBlock) return;
                const auto block = storage::decode_block(stored, entry);
                block ? visit(*block) : cluster_.violate("S1: " + block.error().message);
              });
}

void TierOracle::compare_keys() {
  if (!cluster_.plan().is_compacted || cluster_.plan().has_rot) return;
  for (const auto& [node, stats] : cluster_.all_replicas()) {
    const controller::TierState* const tier = cluster_.image().tier(stats.id);
    if (stats.topic != kMainTopic || tier == nullptr || tier->end != stats.log_end) continue;
    using Values = std::map<std::string, std::string>;
    const auto add = [&](Values& values, const SharedBytes& batches) {
      CHECK(broker::visit_records(BytesChain(batches), tier->start,
                                  [&](ByteView key, std::optional<ByteView> value) {
                                    values.erase(std::string(as_text(key)));
                                    if (value) values.emplace(as_text(key), as_text(*value));
                                  }));
    };
    Values uploaded;
    Values local;
    SharedBytes file;
    visit_blocks(*tier, tier->start, [&](const auto& block) { add(uploaded, block.batches); });
    for (const StoredAt& batch :
         stored_batches(cluster_.disk(node), stats.topic, stats.id.partition)) {
      if (batch.position == 0)
        file = SharedBytes::own(storage::read_whole_file(cluster_.disk(node), batch.file)
                                    .value()
                                    .value_or(std::vector<std::uint8_t>()));
      add(local, file.slice(batch.position, batch.header.total_bytes()));
    }
    if (uploaded != local)
      cluster_.violate(fmt::format(
          "S5: partition {} has {} keys in the bucket, and {} or other values on node {}",
          stats.id.partition.value(), uploaded.size(), local.size(), node.value()));
    ++compared_tiers_;
  }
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
    if (id.topic_id == cluster_.clients().topic_id && header.record_count > 0)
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
