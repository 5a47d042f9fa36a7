#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/shard_config.h"
#include "tests/sim/cluster/cluster_oracle.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/support/scripted_source/scripted_source.h"

namespace millrace::sim {

inline constexpr const char* kMirroredTopic = "m";
inline constexpr std::size_t kMirroredPartitions = 2;

/// Knows every batch that the source has ever had, and checks the copies against them. The names X1
/// to X9 are those of docs/invariants.md. Owner: the MirrorScenario.
class MirrorOracle {
 public:
  /// Both arguments outlive the oracle.
  MirrorOracle(const ClusterOracle& oracle, const ScriptedSource& source)
      : oracle_(oracle), source_(source) {}

  void on_written(std::size_t partition, const SourcePartition::Batch& batch);
  /// The source has lost the batches from `offset` on.
  void on_lost(std::size_t partition, Offset offset);
  void on_deleted(std::size_t partition, Offset start);
  void on_image(const controller::MetadataImage& image);

  /// Checks the committed part of one replica.
  void check_replica(const broker::PartitionStats& stats, const std::vector<StoredAt>& stored);
  /// A read_committed consumer has been given the records of this batch.
  void on_read_committed(std::size_t partition, const kafka::BatchHeader& header) const;
  /// A copied offset of a group has been returned.
  void on_copied_offset(std::size_t partition, Offset offset) const;

  [[nodiscard]] bool has_diverged() const;
  /// The mirror state in the committed metadata; null before the topic exists.
  [[nodiscard]] const controller::MirroredTopic* state() const {
    return state_ ? &*state_ : nullptr;
  }
  [[nodiscard]] bool is_promoted() const { return state_ && !state_->is_read_only(); }
  [[nodiscard]] bool was_forced() const { return was_forced_; }

 private:
  struct Written {
    kafka::BatchHeader header;
    bool is_lost = false;
    bool follows_loss = false;
    Offset commit_marker = kNoOffset;  // of a transactional batch
    bool is_decided = false;
  };
  struct History {
    std::multimap<Offset, Written> written;  // by base offset
    std::optional<Offset> lost_from;
    Offset start_max{0};
    Offset end_at_command{0};  // of the latest promotion
    LeaderEpoch leader_epoch{0};
  };

  [[nodiscard]] const Written* original_of(std::size_t partition,
                                           const kafka::BatchHeader& copy) const;
  void check_complete(std::size_t partition, Offset start, Offset end,
                      const std::set<Offset>& copied) const;
  void violate(const char* invariant, std::size_t partition, Offset offset, const char* what) const;

  const ClusterOracle& oracle_;
  const ScriptedSource& source_;
  std::array<History, kMirroredPartitions> histories_;
  std::optional<controller::MirroredTopic> state_;
  bool was_forced_ = false;
};

}  // namespace millrace::sim
