#include "node/shard/report_log.h"

#include <fmt/format.h>

namespace millrace::node {

void ReportLog::write(const broker::ShardReport& report) {
  std::visit([this](const auto& each) { this->log(each); }, report);
}

/// Once for each file: the message names a byte of it as well.
void ReportLog::log(const broker::UnreadableRecords& records) {
  const Error& why = records.error;
  warn_once("unreadable " + why.message.substr(0, why.message.find(" at byte ")),
            "stored records cannot be read, and are not repaired yet: millrace cluster health says "
            "what the replica waits for",
            {{"reason", why.message}});
}

void ReportLog::log(const broker::FailedCompaction& failed) {
  const std::string& why = failed.error.message;
  warn_once("compaction " + failed.topic + " " + why.substr(0, why.find(" at byte ")),
            "a partition cannot be compacted: it keeps old values of its keys; tried again later",
            {{"topic", failed.topic}, {"partition", failed.id.partition.value()}, {"reason", why}});
}

void ReportLog::log(const broker::CorruptReplica& replica) {
  warn_once("damaged " + replica.topic + " " + replica.reason,
            "a replica has damaged records: another replica will lead, and this one copies the "
            "records again as soon as enough others are in sync",
            {{"topic", replica.topic},
             {"partition", replica.id.partition.value()},
             {"reason", replica.reason}});
}

void ReportLog::log(const broker::InconsistentMessage& message) {
  const auto source = fmt::format("node {} for {}-{}", message.from.value(), message.topic,
                                  message.partition.value());
  warn_once("inconsistent " + source,
            "rejected an inconsistent replication message; the replica is unchanged",
            {{"reason", fmt::format("from {}: {}", source, message.reason)}});
}

void ReportLog::log(const broker::PartitionWarning& warning) {
  const std::int32_t partition = warning.partition.value();
  warn_once(warning.topic + "-" + std::to_string(partition) + " " + warning.message,
            warning.message,
            {{"topic", warning.topic}, {"partition", partition}, {"reason", warning.reason}});
}

void ReportLog::log(const broker::GroupRebalance& rebalance) {
  log_info("a group rebalances", {{"group", rebalance.group_id},
                                  {"generation", rebalance.generation},
                                  {"reason", rebalance.reason}});
}

void ReportLog::log(const broker::MirrorProblem& problem) {
  if (!mirror_lines_.allow(clock_.now())) return;
  log_warn(
      "a mirror cannot copy; millrace mirror status shows what is affected",
      {{"mirror", problem.mirror}, {"reason", problem.message}, mirror_lines_.take_suppressed()});
}

void ReportLog::log(const broker::TierProblem& problem) {
  if (!tier_lines_.allow(clock_.now())) return;
  log_warn(problem.message, {{"reason", problem.reason}, tier_lines_.take_suppressed()});
}

void ReportLog::log(const broker::AuthenticationReport& report) {
  audit_log_.write(report, clock_.now());
}

void ReportLog::log(const broker::AuditReport& report) {
  audit_log_.write(report, clock_.now());
}

}  // namespace millrace::node
