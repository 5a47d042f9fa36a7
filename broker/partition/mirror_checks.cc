#include "broker/partition/mirror_checks.h"

#include <fmt/format.h>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

/// An unclean election can truncate the log below its copied end, so the epoch has to fit too.
bool is_copied_offset(const storage::Log& log, Offset offset) {
  return offset < log.config().copied_end &&
         (offset < log.log_start() || log.epochs().epoch_at(offset) <= log.config().copied_epoch);
}

}  // namespace

Error read_only_error(const std::string& topic) {
  return {ErrorCode::kPolicyViolation,
          fmt::format("topic '{}' is a read-only copy of a topic in another cluster; write to that "
                      "cluster, or make the topic writable with millrace mirror promote",
                      topic)};
}

Status check_client_batch(const LocalReplica& replica, const kafka::BatchHeader& header) {
  const storage::Log& log = *replica.log;
  if (log.config().is_mirrored()) return fail(read_only_error(replica.topic));
  if (log.config().copied_end == Offset(0) || planted(Bug::kCopiedProducerDeduplicates)) return {};
  const storage::ProducerEntry* const known = log.producers().find(header.producer_id);
  if (known == nullptr || known->batches.empty() ||
      !is_copied_offset(log, known->batches.back().last_offset))
    return {};
  // After a failback the copies have this cluster's own ids. The coordinator verifies that the id
  // is one of those, and a batch of a new epoch is never taken for a duplicate.
  if (header.is_transactional() && header.producer_epoch > known->epoch) return {};
  return fail(
      ErrorCode::kPolicyViolation,
      fmt::format("producer id {} has written to {}-{} in the cluster from which the topic "
                  "was mirrored; restart the producer, so that it gets an id of this cluster",
                  header.producer_id.value(), replica.topic, replica.id.partition.value()));
}

Status check_copies(const LocalReplica& replica, ByteView batches) {
  if (!replica.log->config().is_mirrored())
    return fail(ErrorCode::kPolicyViolation, "the topic has been promoted");
  const Offset first = kafka::read_batch_header(batches).base_offset;
  if (first == replica.log->log_end() || planted(Bug::kCopyAppendedAfterRefusedOne)) return {};
  return fail(ErrorCode::kOffsetOutOfRange,
              fmt::format("the copies begin at offset {}, but the log ends at {}", first.value(),
                          replica.log->log_end().value()));
}

}  // namespace millrace::broker
