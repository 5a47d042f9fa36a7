#pragma once

#include <map>
#include <set>

#include "broker/backup/backup_image.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// Knows which objects the backups need, and checks B1 and B2 of docs/invariants.md. Owner: the
/// BackupScenario.
class BackupOracle {
 public:
  explicit BackupOracle(SimCluster& cluster) : cluster_(cluster) {}

  void on_image(const controller::MetadataImage& image);
  void on_delete(const std::string& name);
  /// The record below `end` of the ledger was acknowledged.
  void on_acknowledged(const TopicPartitionId& id, Offset end) { acknowledged_[id] = end; }
  /// The run may end with the loss of all disks.
  void forget_acknowledged();
  /// Another cluster is restored from the newest backup, and needs its objects until
  /// release_claim().
  void claim();
  void release_claim() { claimed_.clear(); }

  /// The offset that the ledger's group has in the lists, or kNoOffset.
  [[nodiscard]] Offset saved_offset(const std::vector<controller::OffsetList>& lists,
                                    const TopicId& topic) const;
  /// Returns an object from before the round that nothing needs or that is shared, or "".
  [[nodiscard]] std::string find_orphan(std::int64_t round) const;
  [[nodiscard]] std::uint64_t deleted_objects() const { return deleted_objects_; }

 private:
  struct KnownBackup {
    std::map<TopicPartitionId, Offset> acknowledged;  // when it began
    std::set<std::string> objects{};                  // empty until it is stored
  };

  void check_stored(const controller::Backup& backup, KnownBackup& known);
  [[nodiscard]] bool is_needed(const std::string& name) const;

  SimCluster& cluster_;
  std::map<Offset, KnownBackup> backups_;
  std::map<TopicPartitionId, Offset> acknowledged_;
  std::set<std::string> claimed_;
  std::uint64_t deleted_objects_ = 0;
};

}  // namespace millrace::sim
