#include "broker/conditions/look_back.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {
namespace {

/// Estimates the size of the log from `offset` on, as if the records of a segment had equal sizes.
/// Stops counting above `bytes_max`.
double estimate_bytes_from(const storage::Log& log, Offset offset, double bytes_max) {
  double bytes = 0;
  const std::span segments(log.segments());
  for (auto each = segments.rbegin();
       each != segments.rend() && each->end_offset > offset && bytes <= bytes_max; ++each) {
    const Offset base = each->files->base_offset;
    const double share = offset <= base ? 1
                                        : static_cast<double>(each->end_offset - offset) /
                                              static_cast<double>(each->end_offset - base);
    bytes += share * static_cast<double>(each->bytes);
  }
  return bytes;
}

/// Returns the base offset of the last segment that begins below `offset`, or 0.
Offset segment_base_below(const storage::Log& log, Offset offset) {
  const std::span segments(log.segments());
  const auto next = std::ranges::lower_bound(
      segments, offset, {},
      [](const storage::LogSegment& each) { return each.files->base_offset; });
  return next == segments.begin() ? Offset(0) : std::prev(next)->files->base_offset;
}

}  // namespace

/// Without the pause after a trim, the leader would read and drop the same keys again and again.
std::optional<std::string> LookBack::why_suspended(MonotonicTime now) const {
  const auto is_recent = [&](std::optional<MonotonicTime> when) {
    return when && now < *when + kLookBackPause;
  };
  if (is_recent(keys_.trimmed_at()))
    return "the keys since then exceed millrace.conditions.index.bytes";
  if (is_recent(failed_at_)) return failure_;
  return std::nullopt;
}

std::optional<std::string> LookBack::why_unreachable(Offset offset, std::uint64_t bytes_max,
                                                     MonotonicTime now) const {
  const auto limit = static_cast<double>(bytes_max);
  if (estimate_bytes_from(log_, offset, limit) > limit)
    return "the records since then exceed millrace.conditions.lookback.bytes";
  return why_suspended(now);
}

void LookBack::extend_to(Offset offset) {
  wanted_floor_ = std::min(wanted_floor_.value_or(offset), offset);
  if (!scanning_below_) start_scan();
}

void LookBack::start_scan() {
  const Offset end = keys_.floor();
  const bool has_work = wanted_floor_ && end > std::max(*wanted_floor_, log_.log_start());
  if (!has_work || end > log_.written_end()) return wanted_floor_.reset();
  const Offset from =
      std::max({end - step_offsets_, segment_base_below(log_, end), log_.log_start()});
  auto plan = log_.plan_read(from, log_.written_end(), kKeyScanBytes);
  if (!plan || !*plan) return wanted_floor_.reset();  // the log is corrupt, and takes no appends
  scanning_below_ = end;
  scans_.push_back({std::move(**plan), from, end, *wanted_floor_});
}

void LookBack::on_scanned(const KeyScan& scan, Result<ScannedKeys> scanned, MonotonicTime now) {
  if (scanning_below_ != scan.end) return;
  scanning_below_.reset();
  if (log_.outdated(scan.read) || keys_.floor() != scan.end) return;
  if (!scanned) {
    failure_ = "the leader cannot read the keys since then: " + scanned.error().message;
    failed_at_ = now;
    return;
  }
  if (scanned->loaded) log_.install(scan.read, std::move(scanned->loaded));
  const std::int64_t offsets = scanned->end - scan.from;
  if (scanned->end < scan.end) {
    step_offsets_ = std::max<std::int64_t>(1, std::min(offsets, step_offsets_ / 2));
    return;
  }
  if (scanned->bytes < kKeyScanBytes / 3) step_offsets_ = std::max(step_offsets_, 2 * offsets);
  keys_.prepend(scanned->keys, scanned->from);
}

void LookBack::continue_scan(MonotonicTime now) {
  if (why_suspended(now)) wanted_floor_.reset();
  if (!scanning_below_) start_scan();
}

}  // namespace millrace::broker
