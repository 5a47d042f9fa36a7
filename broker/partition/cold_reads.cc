#include "broker/partition/cold_reads.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

namespace {

/// Only a ReadPlan and a KeyScan hold records. A read returns at least one batch, which is taken to
/// have the default message.max.bytes.
std::uint64_t result_bytes_max(const ColdJob& job) {
  constexpr std::size_t kBatchBytes = 1 << 20;
  const auto* plan = std::get_if<storage::ReadPlan>(&job.work);
  if (const auto* scan = std::get_if<KeyScan>(&job.work)) plan = &scan->read;
  return plan == nullptr ? 0
                         : std::min<std::uint64_t>(std::max(plan->max_bytes, kBatchBytes),
                                                   plan->end - plan->position);
}

}  // namespace

void ColdReads::start(ColdJob job, ShardOutput& output) {
  job.may_be_throttled = may_be_throttled();
  const std::uint64_t id = job.id;
  queued_.emplace(id, std::move(job));
  start_queued(output);
}

void ColdReads::finish(std::uint64_t id, ShardOutput& output) {
  const auto finished = running_.extract(id);
  CHECK(!finished.empty());
  running_bytes_ -= finished.mapped();
  start_queued(output);
}

void ColdReads::start_queued(ShardOutput& output) {
  while (!queued_.empty() && running_.size() < kColdReadsMax && running_bytes_ < bytes_max_) {
    ColdJob job = std::move(queued_.extract(queued_.begin()).mapped());
    const std::uint64_t bytes = result_bytes_max(job);
    running_.emplace(job.id, bytes);
    running_bytes_ += bytes;
    output.cold_jobs.push_back(std::move(job));
  }
}

}  // namespace millrace::broker
