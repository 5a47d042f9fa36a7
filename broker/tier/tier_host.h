#pragma once

#include <deque>

#include "broker/tier/leader_tier.h"
#include "broker/tier/remote_lookups.h"
#include "broker/tier/store_check.h"
#include "broker/tier/tier_restart.h"

namespace millrace::broker {

/// Tiered storage for the partitions of one shard (docs/decisions/0040-tiered-storage.md). Owned by
/// the Shard, and used on its loop. Nothing in it survives a crash: the metadata says what is
/// uploaded.
class TierHost {
 public:
  /// Both arguments outlive the host.
  TierHost(ShardContext& shard, PartitionHost& partitions);

  /// To be called after PartitionHost::on_metadata(). `reopened` have a new log.
  void on_metadata(const HostedPartitions& hosted, std::span<const TopicPartitionId> reopened);
  void on_io_done(std::uint64_t token, Result<storage::ObjectResponse> response = {});
  [[nodiscard]] TierContext& context() { return context_; }
  void on_tick();
  /// Takes the requests of the partitions; the Shard calls it before it drains the output.
  void finish_event();
  void close();

  void add_counters(ShardCounters& counters) const;
  void add_findings(health::NodeCondition& condition) const;
  [[nodiscard]] ShardMemory::Use memory() const;

 private:
  struct TieredPartition {
    std::unique_ptr<LeaderTier> leader;
    TierRestart restart;
    bool is_queued = false;  // in upload_queue_
  };

  LeaderTier* advance(const TopicPartitionId& id);
  void update_role(TieredPartition& tiered, Partition& partition);
  void resume_woken();
  void take_settings();
  void take_upload_requests();
  [[nodiscard]] bool needs_store() const;
  void on_second();
  void start_uploads();
  void upload_shared_object();
  void maybe_commit();

  TierContext context_;
  StoreCheck store_{context_};
  RemoteLookups lookups_{context_};
  std::map<TopicPartitionId, TieredPartition> tiered_;
  std::deque<TopicPartitionId> upload_queue_;  // they take turns with the memory
  std::set<TopicPartitionId> uncommitted_;
  std::set<TopicPartitionId> downloading_;  // they wait for their disk, and continue with a tick
  Offset metadata_end_{0};
  CallbackScope scope_;
  MonotonicTime next_second_;
  MonotonicTime next_commit_;
  MonotonicTime last_retention_;
  bool is_committing_ = false;
  bool is_closed_ = false;
};

}  // namespace millrace::broker
