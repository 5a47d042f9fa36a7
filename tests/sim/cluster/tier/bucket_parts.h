#pragma once

#include <functional>

#include "broker/remote/tier_reader.h"
#include "storage/tier/index_codec.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// Calls `visit` for the part and all below it down to the kind `deepest`, from the offset `from`
/// on. A missing object is a violation.
inline void visit_parts(
    SimCluster& cluster, const storage::TierEntry& entry, Offset from, storage::TierPart deepest,
    const std::function<void(const storage::TierEntry&, const SharedBytes&)>& visit) {
  const auto& objects = cluster.bucket().store.objects;
  if (!objects.contains(entry.name))
    return cluster.violate("S1: a committed tier lacks " + entry.name);
  const SharedBytes stored = objects.at(entry.name).slice(entry.position, entry.stored_bytes);
  visit(entry, stored);
  if (entry.kind >= deepest) return;
  const auto index = storage::decode_index(stored, entry);
  if (!index) return cluster.violate("S1: " + index.error().message);
  for (const storage::TierEntry& each : index->entries_from(from))
    visit_parts(cluster, each, from, deepest, visit);
}

}  // namespace millrace::sim
