#include "broker/partition/messages.h"

namespace millrace::broker {

ColdDone run_cold(storage::FileSystem& files, const ColdJob& job, storage::ReadMemory& memory) {
  if (const auto* plan = std::get_if<storage::ReadPlan>(&job.work)) {
    return ColdDone{job.id, storage::read_now(files, *plan, memory)};
  }
  if (const auto* plan = std::get_if<storage::TruncationPlan>(&job.work)) {
    return ColdDone{job.id, storage::locate_truncation(files, *plan)};
  }
  if (const auto* plan = std::get_if<storage::ScrubPlan>(&job.work)) {
    return ColdDone{job.id, storage::scrub(files, *plan)};
  }
  if (const auto* scan = std::get_if<KeyScan>(&job.work)) {
    return ColdDone{job.id, scan_keys(files, *scan, memory)};
  }
  if (const auto* task = std::get_if<TierTask>(&job.work)) {
    task->run(files);
    return ColdDone{job.id, std::monostate()};
  }
  const auto& find = std::get<FindByTime>(job.work);
  for (const storage::ReadPlan& plan : find.plans) {
    auto found = storage::find_by_time(files, plan, find.timestamp);
    if (!found || found->offset != kNoOffset) return ColdDone{job.id, std::move(found)};
  }
  return ColdDone{job.id, Result<storage::FoundRecord>(storage::FoundRecord{})};
}

}  // namespace millrace::broker
