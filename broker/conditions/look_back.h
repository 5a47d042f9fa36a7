#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/conditions/key_scan.h"
#include "storage/log/log.h"

namespace millrace::broker {

/// Lowers the floor of a RecentKeys by reading the log backwards, one KeyScan at a time. Owned by
/// the LeaderConditions, together with the index.
class LookBack {
 public:
  /// All references outlive this object. It adds the jobs that have to be run to `scans`.
  LookBack(storage::Log& log, RecentKeys& keys, std::vector<KeyScan>& scans)
      : log_(log), keys_(keys), scans_(scans) {}

  /// Returns why the index cannot be extended down to `offset`, if it cannot. `bytes_max` is
  /// millrace.conditions.lookback.bytes.
  [[nodiscard]] std::optional<std::string> why_unreachable(Offset offset, std::uint64_t bytes_max,
                                                           MonotonicTime now) const;
  /// Starts or continues to read until the floor is at `offset`. Does nothing while the records
  /// below the floor are not written yet.
  void extend_to(Offset offset);
  /// Ignores a result that is not of the running job.
  void on_scanned(const KeyScan& scan, Result<ScannedKeys> scanned, MonotonicTime now);
  /// Starts the next job, unless one is running or the look-back is over. To be called after
  /// on_scanned(), once the memory limit has been enforced.
  void continue_scan(MonotonicTime now);

 private:
  static constexpr std::int64_t kFirstStepOffsets = 1'024;

  [[nodiscard]] std::optional<std::string> why_suspended(MonotonicTime now) const;
  void start_scan();

  storage::Log& log_;
  RecentKeys& keys_;
  std::vector<KeyScan>& scans_;
  std::optional<Offset> wanted_floor_;
  std::optional<Offset> scanning_below_;
  /// The offsets that the next job reads. It adapts, so that a job reads about kKeyScanBytes.
  std::int64_t step_offsets_ = kFirstStepOffsets;
  std::string failure_;
  std::optional<MonotonicTime> failed_at_;
};

}  // namespace millrace::broker
