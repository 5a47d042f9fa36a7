#pragma once

#include "base/clock.h"
#include "broker/shard_report.h"
#include "node/audit/audit_log.h"
#include "node/log/log.h"

namespace millrace::node {

/// Writes the reports of one shard to the node's log and the audit log, and limits repetitions.
/// Owner: the ShardHost, on its loop.
class ReportLog {
 public:
  explicit ReportLog(const Clock& clock) : clock_(clock) {}

  void write(const broker::ShardReport& report);

 private:
  static void log(const broker::UnreadableRecords& records);
  static void log(const broker::FailedCompaction& failed);
  static void log(const broker::CorruptReplica& replica);
  static void log(const broker::InconsistentMessage& message);
  static void log(const broker::PartitionWarning& warning);
  static void log(const broker::GroupRebalance& rebalance);
  void log(const broker::MirrorProblem& problem);
  void log(const broker::TierProblem& problem);
  void log(const broker::AuthenticationReport& report);
  void log(const broker::AuditReport& report);

  const Clock& clock_;
  AuditLog audit_log_;
  LineLimit mirror_lines_{20, std::chrono::minutes(1)};
  LineLimit tier_lines_{20, std::chrono::minutes(1)};
};

}  // namespace millrace::node
