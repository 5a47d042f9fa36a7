#pragma once

#include "broker/backup/job_io.h"
#include "broker/replication/messages.h"

namespace millrace::broker {

/// The most gaps or problems that a job names.
inline constexpr std::size_t kNamedProblemsMax = 100;

/// A backup, a restore or other work of a BackupHost, which owns it and may destroy it at any time.
/// Every job leaves the cluster and the bucket consistent after each of its steps.
class BackupJob {
 public:
  explicit BackupJob(TierContext& context) : context_(context), io_(context) {}
  virtual ~BackupJob() = default;
  BackupJob(const BackupJob&) = delete;
  BackupJob& operator=(const BackupJob&) = delete;

  virtual void start() = 0;
  virtual void on_tick() {}
  virtual void on_lag(const LagResponse& /*response*/) {}
  /// What the job waits for; for the message after a timeout.
  [[nodiscard]] virtual std::string describe_wait() const {
    return "the bucket is slow or unreachable";
  }

  [[nodiscard]] const std::optional<Status>& outcome() const { return io_.outcome(); }
  kafka::ManageBackupsResponse take_response() { return std::move(response_); }

 protected:
  TierContext& context_;
  JobIo io_;
  kafka::ManageBackupsResponse response_;
};

}  // namespace millrace::broker
