#pragma once

#include "broker/backup/job_io.h"
#include "broker/backup/messages.h"
#include "broker/replication/messages.h"
#include "broker/requests/error_map.h"

namespace millrace::broker {

inline constexpr const char* kNoBucket =
    "this node has no bucket; set remote.log.storage.system.enable=true and millrace.s3.url in "
    "every node's file";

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

/// `job` is null if none has run.
inline kafka::ManageBackupsResponse response_of(BackupJob* job, const Status& outcome) {
  kafka::ManageBackupsResponse response =
      job != nullptr && outcome ? job->take_response() : kafka::ManageBackupsResponse();
  response.error_code = outcome ? kafka::KafkaError::kNone : to_kafka(outcome.error().code);
  response.error_message = outcome ? std::nullopt : std::optional(outcome.error().message);
  return response;
}

}  // namespace millrace::broker
