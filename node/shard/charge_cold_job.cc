#include "node/shard/charge_cold_job.h"

#include <algorithm>

#include "broker/partition/messages.h"
#include "storage/read_ahead.h"

namespace millrace::node {

Duration charge_cold_job(ReadThrottle& throttle, const broker::ColdJob& job,
                         const broker::ColdDone& done, MonotonicTime now) {
  if (const auto* step = std::get_if<Result<storage::ScrubStep>>(&done.result); step && *step)
    throttle.on_scrubbed((*step)->bytes);
  const auto* read = std::get_if<Result<storage::ReadResult>>(&done.result);
  if (read == nullptr || !*read) return Duration(0);
  const std::uint64_t bytes = (*read)->bytes.size();
  // A reader that has reached the end of the log is not one that reads old records.
  const bool has_more = (*read)->next < std::get<storage::ReadPlan>(job.work).limit;
  if (!has_more) return throttle.on_read(bytes, false, now);
  return throttle.on_read(std::max(bytes, storage::kDiskReadBytes), job.may_be_throttled, now);
}

}  // namespace millrace::node
