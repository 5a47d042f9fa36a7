#pragma once

#include <map>
#include <memory>

#include "broker/backup/job_io.h"
#include "broker/groups/group_host.h"

namespace millrace::broker {

/// Uploads the offsets of a shard's group coordinators when a backup requests them, and imports
/// those of restored topics. Owned by the BackupHost. After a failure it starts again from what the
/// metadata says.
class OffsetTransfer {
 public:
  /// Both arguments outlive this object.
  OffsetTransfer(TierContext& context, const GroupHost& groups)
      : context_(context), groups_(groups) {}

  void on_metadata() { next_check_ = {}; }
  void on_tick();

 private:
  /// One pass over the coordinators that have work, which ends with a report to the controller.
  struct Pass {
    std::unique_ptr<JobIo> io;  // null between passes
    controller::ReportOffsetLists report;
    TierBackoff backoff;
  };

  [[nodiscard]] bool is_ready(Pass& pass, const char* consequence);
  void begin(Pass& pass, std::size_t count,
             std::function<void(std::size_t, const JobIo::Done&)> step);
  [[nodiscard]] std::vector<TopicPartitionId> coordinators() const;
  void maybe_upload();
  void upload(const TopicPartitionId& id, const JobIo::Done& done);
  void maybe_import();
  void begin_import(const controller::Restore& restore,
                    const std::vector<TopicPartitionId>& coordinators);
  void import_groups(const controller::Restore& restore,
                     const std::vector<TopicPartitionId>& coordinators,
                     const std::vector<storage::SavedGroup>& groups, const JobIo::Done& done);
  void store(Offset restore, const TopicPartitionId& coordinator, const GroupRequest& request,
             const JobIo::Done& done);

  TierContext& context_;
  const GroupHost& groups_;
  Pass upload_;
  Pass import_;
  Offset last_import_ = kNoOffset;
  MonotonicTime next_check_;
};

}  // namespace millrace::broker
