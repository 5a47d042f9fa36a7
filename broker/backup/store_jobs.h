#pragma once

#include "broker/backup/backup_job.h"

namespace millrace::broker {

/// Lets the cluster delete in an earlier store.
class StoreAdoption final : public BackupJob {
 public:
  StoreAdoption(TierContext& context, const Uuid& store) : BackupJob(context), store_(store) {}

  void start() override;

 private:
  const Uuid store_;
};

/// Checks that the bucket has the cluster's store, if there is one, and can be listed.
class StoreTest final : public BackupJob {
 public:
  using BackupJob::BackupJob;

  void start() override;
};

/// Gives up a store that the bucket lacks, and waits until this node has a new one.
class StoreReset final : public BackupJob {
 public:
  StoreReset(TierContext& context, bool validate_only)
      : BackupJob(context), validate_only_(validate_only) {}

  void start() override;
  void on_tick() override;

 private:
  void reset();

  const bool validate_only_;
  const Uuid old_store_ = context_.store();
  std::optional<MonotonicTime> reset_at_;
};

}  // namespace millrace::broker
