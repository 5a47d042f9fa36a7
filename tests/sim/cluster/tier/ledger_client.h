#pragma once

#include <map>

#include "tests/sim/cluster/tier/backup_oracle.h"

namespace millrace::sim {

/// The name of a group, and the beginning of the names of its topics.
inline constexpr const char* kLedger = "ledger";

/// Appends a record, commits the offset after it, sometimes deletes the records before that, and so
/// on. Now and then it deletes its topic, verifies a backup and restores it, and checks B3 and B5
/// of docs/invariants.md. Owner: the BackupScenario.
class LedgerClient {
 public:
  LedgerClient(SimCluster& cluster, BackupOracle& oracle, Random random)
      : cluster_(cluster), oracle_(oracle), client_(cluster.clients(), random) {}

  void start();
  /// Lets a restore and its checks finish.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool has_stopped() const { return step_ == Step::kStopped; }
  void on_image(const controller::MetadataImage& image);
  [[nodiscard]] std::uint64_t restores() const { return restores_; }
  [[nodiscard]] std::string describe() const;

 private:
  enum class Step : std::uint8_t {
    kProduce,
    kCommit,
    kDeleteRecords,
    kDelete,
    kRestore,
    kFetchOffset,
    kRead,
    kStopped
  };

  void act_later();
  void act();
  void produce();
  void commit();
  void delete_records();
  void delete_topic();
  void choose_backup(const controller::MetadataImage& image);
  void restore();
  void fetch_offset();
  void read();
  template <class Response, class Request, class OnResponse>
  void ask(NodeId node, std::int16_t version, const Request& request, OnResponse on_response);
  [[nodiscard]] NodeId any_node();
  [[nodiscard]] NodeId leader_of(std::string_view topic) const;

  SimCluster& cluster_;
  BackupOracle& oracle_;
  ClusterClient client_;
  Step step_ = Step::kProduce;
  std::string topic_ = kLedger;
  TopicPartitionId id_;
  std::map<Offset, TimestampMs> acknowledged_;  // each record has another timestamp
  std::int64_t sent_ = 0;
  Offset restored_offset_ = kNoOffset;
  Offset restored_start_{0};
  Offset position_{0};
  Offset deleted_at_ = kNoOffset;           // in the metadata log
  TimestampMs backup_time_ = kNoTimestamp;  // to restore; none for the newest
  std::int64_t verified_time_ms_ = -1;
  std::uint64_t restores_ = 0;
  bool is_stopping_ = false;
};

}  // namespace millrace::sim
