#pragma once

#include <list>
#include <memory>

#include "broker/backup/backup_job.h"
#include "broker/backup/deletion_backups.h"
#include "broker/backup/messages.h"
#include "broker/backup/offset_transfer.h"

namespace millrace::broker {

/// The most jobs that a node runs for clients at a time.
inline constexpr std::size_t kBackupJobsMax = 16;

/// Backups and restores on one shard (docs/decisions/0041-backups.md). The first shard of every
/// node runs the jobs, and tries to begin each scheduled backup; the controller accepts one node.
/// Owned by the Shard. Nothing in it survives a crash.
class BackupHost {
 public:
  /// Both arguments outlive the host.
  BackupHost(TierContext& context, const GroupHost& groups)
      : context_(context), offsets_(context, groups) {}

  void on_message(BackupMessage&& message);
  void on_lag(const LagResponse& response);
  void on_metadata() { offsets_.on_metadata(); }
  void on_tick();
  void add_counters(ShardCounters& counters) const;

 private:
  struct RequestedJob {
    std::unique_ptr<BackupJob> job;
    ReplyAddress reply_to;
    MonotonicTime deadline;
  };

  void start(BackupRequest request);
  void reply(const RequestedJob& requested, const Status& outcome);
  void advance_schedule();
  void end_scheduled_backup();

  TierContext& context_;
  OffsetTransfer offsets_;
  std::list<RequestedJob> requested_;
  DeletionBackups deletions_{context_};
  std::unique_ptr<BackupJob> scheduled_;
  std::unique_ptr<BackupJob> sweep_;
  bool sweeps_afterwards_ = false;
  std::optional<std::int64_t> seen_round_;
  MonotonicTime round_seen_at_;  // so that the schedule does not depend on other nodes' clocks
  MonotonicTime next_attempt_;
};

}  // namespace millrace::broker
