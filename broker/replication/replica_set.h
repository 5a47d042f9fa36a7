#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"

namespace millrace::broker {

/// Tracks the acknowledged end offset of each replica of a partition, and computes the high
/// watermark from the offsets of the ISR. Kept by the leader, for one leader epoch.
///
/// Invariants:
///  1. The high watermark never falls.
///  2. The high watermark is at most the end offset of every member of the maximal ISR: the
///     committed ISR and every proposed addition. A proposed removal counts until it is committed.
///  3. The high watermark advances only while the committed ISR has at least min.insync.replicas
///     members.
class ReplicaSet {
 public:
  /// At the start of a leader epoch, each replica's end offset is unknown until the replica reports
  /// it.
  ReplicaSet() = default;
  ReplicaSet(std::span<const NodeId> replicas, std::span<const NodeId> isr, std::int32_t isr_min);

  /// Applies the replica list from new metadata. The end offsets of added replicas are unknown.
  void set_replicas(std::span<const NodeId> replicas);
  /// Applies the ISR from new metadata, and forgets the proposed additions and removals that this
  /// ISR already reflects.
  void commit_isr(std::span<const NodeId> isr, std::int32_t isr_min);
  void propose_addition(NodeId node) { additions_.insert(node); }
  void propose_removal(NodeId node) { removals_.insert(node); }
  /// Forgets all proposed additions and removals. To be called when the controller can no longer
  /// apply them.
  void withdraw_all();
  /// Makes the high watermark also wait for these replicas, which are about to join the ISR.
  /// Returns whether it has stopped waiting for another one.
  bool set_awaited(std::vector<NodeId> nodes);

  /// Records that `node` has acknowledged all records below `end`. Never lowers the end offset.
  /// Ignores a node that is not a replica.
  void advance(NodeId node, Offset end);
  /// Sets the end offset of a replica that has attached again; `end` may be lower than before.
  /// kNoOffset discards the acknowledgements of a broker incarnation that is gone. Ignores a node
  /// that is not a replica.
  void restart(NodeId node, Offset end);

  /// Returns the new high watermark, which is never below `before`, the current one.
  [[nodiscard]] Offset high_watermark(Offset before) const;
  [[nodiscard]] bool has_min_isr() const {
    return static_cast<std::int64_t>(isr_.size()) >= isr_min_;
  }
  [[nodiscard]] const std::set<NodeId>& proposed_additions() const { return additions_; }
  [[nodiscard]] std::size_t isr_count() const { return isr_.size(); }
  [[nodiscard]] std::size_t replica_count() const { return ends_.size(); }
  [[nodiscard]] std::string describe() const;

 private:
  std::map<NodeId, Offset> ends_;  // of every replica; kNoOffset while unknown
  std::set<NodeId> isr_;
  std::set<NodeId> additions_;
  std::set<NodeId> removals_;
  std::vector<NodeId> awaited_;
  std::int32_t isr_min_ = 1;
};

}  // namespace millrace::broker
