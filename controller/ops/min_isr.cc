#include "controller/ops/min_isr.h"

#include "controller/metadata/leadership.h"
#include "controller/metadata/reassignment.h"
#include "controller/metadata/replication.h"

namespace millrace::controller {
namespace {

std::size_t old_replicas_of(const Partition& partition) {
  return is_reassigning(partition) ? original_replicas(partition).size()
                                   : partition.replicas.size();
}

/// Whether `min_isr` would end the eligibility of the replicas that the partition waits for.
bool waits_for_elr(const Partition& partition, std::int32_t min_isr) {
  return partition.leader == kNoNode && !partition.elr.empty() && min_isr < partition.min_isr;
}

}  // namespace

MetadataTransaction update_min_isr(const Settings& settings, const MetadataImage& image) {
  return update_min_isr(settings, image.topics());
}

MetadataTransaction update_min_isr(const Settings& settings,
                                   const std::vector<const Topic*>& topics) {
  MetadataTransaction records;
  for (const auto* topic : topics) {
    std::size_t replicas = 0;  // nearly always the same in all partitions of a topic
    std::int32_t min_isr = 0;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const auto& partition = topic->partitions[i];
      if (const auto count = old_replicas_of(partition); count != replicas) {
        replicas = count;
        min_isr = min_isr_of(settings, topic->configs, replicas);
      }
      if (partition.min_isr == min_isr || waits_for_elr(partition, min_isr)) continue;
      if (records.size() == kMinIsrChangesMax) return records;
      auto after = partition;
      after.min_isr = min_isr;
      // If the ISR is now large enough, this empties the ELR: records may be committed without it.
      lead(after, {{}, partition.leader, partition.isr});
      const PartitionIndex index(static_cast<std::int32_t>(i));
      records.push_back(PartitionRecord{{topic->id, index}, std::move(after)});
    }
  }
  return records;
}

}  // namespace millrace::controller
