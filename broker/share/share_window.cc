#include "broker/share/share_window.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

struct TypedRange {
  AcknowledgeType type;
  Offset first;
  Offset end;
};

std::vector<TypedRange> split_by_type(std::span<const Acknowledgement> acknowledgements) {
  std::vector<TypedRange> ranges;
  for (const Acknowledgement& each : acknowledgements) {
    for (auto type = each.types.begin(); type != each.types.end();) {
      const auto other = std::find_if(type, each.types.end(), [&](auto t) { return t != *type; });
      const Offset first = each.first + (type - each.types.begin());
      const Offset end = other == each.types.end() ? each.last + 1 : first + (other - type);
      ranges.push_back({static_cast<AcknowledgeType>(*type), first, end});
      type = other;
    }
  }
  return ranges;
}

}  // namespace

ShareWindow::ShareWindow(const ShareSnapshot& snapshot, WindowLimits limits)
    : limits_(limits), end_(snapshot.end) {
  for (const ShareSnapshot::Run& run : snapshot.runs) {
    runs_.emplace_hint(runs_.end(), run.first, Run{run.end, run.delivery_count, {}, run.cause});
    unfinished_ += run.end - run.first;
    if (run.cause != DeadLetterCause::kNone) archiving_ += run.end - run.first;
  }
  set_limits(limits);
}

void ShareWindow::set_limits(WindowLimits limits) {
  limits_ = limits;
  if (limits.has_dead_letters) return;
  for (auto run = runs_.begin(); archiving_ > 0;)
    run = run->second.cause == DeadLetterCause::kNone ? std::next(run) : finish(run);
}

ShareSnapshot ShareWindow::snapshot() const {
  ShareSnapshot snapshot{end_};
  for (const auto& [first, run] : runs_) {
    if (run.lock && planted(Bug::kAcquiredStoredAsFinished)) continue;
    auto count = static_cast<std::int16_t>(run.delivery_count - (run.lock ? 1 : 0));
    if (planted(Bug::kDeliveryCountLost)) count = 0;
    if (!snapshot.runs.empty() && snapshot.runs.back().end == first &&
        snapshot.runs.back().delivery_count == count && snapshot.runs.back().cause == run.cause) {
      snapshot.runs.back().end = run.end;
    } else {
      snapshot.runs.push_back({first, run.end, count, run.cause});
    }
  }
  return snapshot;
}

// --- Runs ---

ShareWindow::Runs::iterator ShareWindow::split_at(Offset offset) {
  const auto next = runs_.lower_bound(offset);
  if (next == runs_.begin() || std::prev(next)->second.end <= offset) return next;
  Run upper = std::prev(next)->second;
  std::prev(next)->second.end = offset;
  return runs_.emplace_hint(next, offset, std::move(upper));
}

ShareWindow::Runs::iterator ShareWindow::finish(Runs::iterator run) {
  const std::int64_t records = run->second.end - run->first;
  unfinished_ -= records;
  if (run->second.lock) in_flight_ -= records;
  if (run->second.cause != DeadLetterCause::kNone) archiving_ -= records;
  ++version_;
  return runs_.erase(run);
}

ShareWindow::Runs::iterator ShareWindow::give_up(Runs::iterator run, DeadLetterCause cause) {
  const std::int64_t records = run->second.end - run->first;
  (cause == DeadLetterCause::kRejected ? counters_.rejected : counters_.exhausted) += records;
  if (!limits_.has_dead_letters || planted(Bug::kArchivedBeforeLetter)) return finish(run);
  if (std::exchange(run->second.lock, std::nullopt)) in_flight_ -= records;
  run->second.cause = cause;
  archiving_ += records;
  ++version_;
  return std::next(run);
}

ShareWindow::Runs::iterator ShareWindow::release(Runs::iterator run) {
  if (run->second.delivery_count >= limits_.delivery_count_max)
    return give_up(run, DeadLetterCause::kExhausted);
  run->second.lock.reset();
  in_flight_ -= run->second.end - run->first;
  ++version_;
  return std::next(run);
}

template <class Predicate>
void ShareWindow::release_if(Predicate is_released) {
  for (auto run = runs_.begin(); run != runs_.end();)
    run = run->second.lock && is_released(run) ? release(run) : std::next(run);
}

std::int64_t ShareWindow::skip(Offset first, SharePosition end) {
  if (first >= end.offset) return 0;
  const std::int64_t unfinished_before = unfinished_;
  split_at(end.offset);
  for (auto run = split_at(first); run != runs_.end() && run->first < end.offset;)
    run = !run->second.is_available() || planted(Bug::kCompactedRunKept) ? std::next(run)
                                                                         : finish(run);
  std::int64_t skipped = unfinished_before - unfinished_;
  if (first <= end_.offset && end_.offset < end.offset) {
    skipped += end.offset - end_.offset;
    end_ = end;
    ++version_;
  }
  return skipped;
}

// --- Acquisition ---

std::optional<Offset> ShareWindow::next_offset() const {
  if (has_available())
    return std::ranges::find_if(runs_, [](const auto& run) { return run.second.is_available(); })
        ->first;
  return is_full() ? std::nullopt : std::optional(end_.offset);
}

std::vector<std::string_view> ShareWindow::paused_members() const {
  const int last_count = std::max<int>(2, limits_.delivery_count_max);
  const bool is_next_last =
      has_available() && runs_.at(*next_offset()).delivery_count + 1 == last_count;
  std::vector<std::string_view> members;
  for (const auto& [first, run] : runs_) {
    if (run.lock && (is_next_last || run.delivery_count >= last_count))
      members.emplace_back(run.lock->member);
  }
  std::ranges::sort(members);
  return members;
}

Acquired ShareWindow::acquire(const Acquisition& acquisition, Offset from,
                              std::span<const WindowBatch> batches) {
  CHECK(from <= end_.offset);
  if (std::ranges::binary_search(paused_members(), acquisition.member))
    return {.is_complete = true};
  Acquired acquired;
  for (const WindowBatch& batch : batches) {
    skip(from, {batch.is_deliverable ? batch.first : batch.end, batch.leader_epoch});
    from = batch.end;
    if (!batch.is_deliverable) continue;
    acquire_available(acquisition, batch, acquired);
    if (acquired.isolated_left > 0) continue;
    if (acquired.is_complete) break;
    acquire_new(acquisition, batch, acquired);
    if (acquired.records >= acquisition.records_max || end_.offset < batch.end) break;
  }
  return acquired;
}

/// A record that kills its worker must not use up the deliveries of its neighbours. So from half
/// the limit on, records with one delivery count are delivered without others and halved each time,
/// whatever their batches. The last delivery has one record.
std::int64_t ShareWindow::isolated_count(Runs::const_iterator run, std::int64_t records_max) const {
  const std::int16_t count = run->second.delivery_count;
  if (count + 1 == limits_.delivery_count_max) return 1;
  const std::int64_t usual = std::max(records_max, run->second.end - run->first);
  std::int64_t records = 0;
  for (; run != runs_.end() && records < usual; ++run) {
    if (!run->second.is_available()) continue;
    if (run->second.delivery_count != count) break;
    records += run->second.end - run->first;
  }
  return (std::min(records, usual) + 1) / 2;
}

void ShareWindow::acquire_available(const Acquisition& acquisition, const WindowBatch& batch,
                                    Acquired& into) {
  if (!has_available()) return;
  const int limit = limits_.delivery_count_max;
  split_at(batch.end);
  for (auto run = split_at(batch.first); run != runs_.end() && run->first < batch.end;) {
    std::int64_t records = run->second.end - run->first;
    const int count = run->second.delivery_count;
    if (!run->second.is_available()) {
      ++run;
      continue;
    }
    if (count >= limit) {  // the limit has been lowered
      run = give_up(run, DeadLetterCause::kExhausted);
      continue;
    }
    if (into.is_complete && count + 1 != into.ranges.back().delivery_count) {
      into.isolated_left = 0;  // compaction has removed the rest
    } else if (!into.is_complete && count >= (limit + 1) / 2) {
      into.is_complete = true;
      if (acquisition.has_records || into.records > 0) return;
      into.isolated_left = isolated_count(run, acquisition.records_max);
      if (acquisition.is_strict)
        into.isolated_left = std::min(into.isolated_left, acquisition.records_max);
    }
    if (into.is_complete) records = std::min(records, into.isolated_left);
    if (acquisition.is_strict) records = std::min(records, acquisition.records_max - into.records);
    if (records == 0) return;
    const auto next = split_at(run->first + records);
    lock(acquisition, run, into);
    if (into.is_complete) {
      into.isolated_left -= records;
      if (into.isolated_left == 0) return;
    }
    run = next;
  }
}

void ShareWindow::acquire_new(const Acquisition& acquisition, const WindowBatch& batch,
                              Acquired& into) {
  if (is_full()) return;
  std::int64_t records = std::min(batch.end - end_.offset, kShareWindowRecordsMax - unfinished_);
  if (acquisition.is_strict) {
    records = std::min(
        {records, acquisition.records_max - into.records, limits_.unfinished_max - unfinished_});
  }
  if (records <= 0) return;
  const auto run = runs_.emplace_hint(runs_.end(), end_.offset, Run{end_.offset + records});
  end_ = {run->second.end, batch.leader_epoch};
  unfinished_ += records;
  into.has_new_records = true;
  lock(acquisition, run, into);
}

/// Joins the run to the previous one if the same acquisition has locked that.
void ShareWindow::lock(const Acquisition& acquisition, Runs::iterator run, Acquired& into) {
  const Offset first = run->first;
  const Offset end = run->second.end;
  const std::int16_t count = ++run->second.delivery_count;
  in_flight_ += end - first;
  into.records += end - first;
  (count == 1 ? counters_.delivered : counters_.redelivered) += end - first;
  next_lock_end_ = std::min(next_lock_end_, acquisition.lock_end);
  if (!into.ranges.empty() && into.ranges.back().end == first &&
      into.ranges.back().delivery_count == count) {
    into.ranges.back().end = std::prev(run)->second.end = end;
    runs_.erase(run);
    return;
  }
  run->second.lock = {acquisition.member, acquisition.fetch_id, acquisition.lock_end};
  into.ranges.push_back({first, end, count});
}

// --- Acknowledgement ---

bool ShareWindow::Run::is_held_by(const std::string& member) const {
  return lock && (lock->member == member || planted(Bug::kExpiredLockAcknowledges));
}

bool ShareWindow::holds(const std::string& member, Offset first, Offset end) const {
  auto run = runs_.upper_bound(first);
  if (run != runs_.begin()) --run;
  for (; first < end; first = (run++)->second.end) {
    if (run == runs_.end() || run->first > first || run->second.end <= first) return false;
    if (!run->second.is_held_by(member)) return false;
  }
  return true;
}

bool ShareWindow::holds_all_deliverable(const std::string& member, Offset first, Offset end) const {
  auto run = runs_.upper_bound(first);
  if (run != runs_.begin() && std::prev(run)->second.end > first) --run;
  for (; run != runs_.end() && run->first < end; ++run) {
    if (run->second.cause == DeadLetterCause::kNone && !run->second.is_held_by(member))
      return false;
  }
  return true;
}

ShareOutcome ShareWindow::acknowledge(const std::string& member,
                                      std::span<const Acknowledgement> acknowledgements,
                                      MonotonicTime renewed_lock_end, bool is_retry) {
  if (!acknowledgements.empty() && acknowledgements.back().last >= end_.offset) {
    return {KafkaError::kInvalidRequest,
            fmt::format("this leader has not delivered offset {} to the group",
                        acknowledgements.back().last.value())};
  }
  const std::vector<TypedRange> ranges = split_by_type(acknowledgements);
  for (const auto& [type, first, end] : ranges) {
    if (holds(member, std::max(first, start()), end)) continue;
    if (is_retry && type != AcknowledgeType::kRenew &&
        (type == AcknowledgeType::kRelease || holds_all_deliverable(member, first, end)))
      continue;
    return {KafkaError::kInvalidRecordState,
            fmt::format("the member does not hold all of the offsets {} to {}; if their locks "
                        "have ended, acknowledge sooner or raise share.record.lock.duration.ms",
                        first.value(), end.value() - 1)};
  }
  for (const auto& [type, first, end] : ranges) apply(member, type, first, end, renewed_lock_end);
  return {};
}

void ShareWindow::apply(const std::string& member, AcknowledgeType type, Offset first, Offset end,
                        MonotonicTime renewed_lock_end) {
  split_at(end);
  for (auto run = split_at(first); run != runs_.end() && run->first < end;) {
    const std::int64_t records = run->second.end - run->first;
    if (!run->second.is_held_by(member)) {
      ++run;
    } else if (type == AcknowledgeType::kRenew) {
      (run++)->second.lock->end = renewed_lock_end;
      next_lock_end_ = std::min(next_lock_end_, renewed_lock_end);
    } else if (type == AcknowledgeType::kRelease) {
      counters_.released += records;
      run = release(run);
    } else if (type == AcknowledgeType::kReject) {
      run = give_up(run, DeadLetterCause::kRejected);
    } else {
      if (type == AcknowledgeType::kAccept) counters_.accepted += records;
      run = finish(run);
    }
  }
}

// --- The end of locks ---

void ShareWindow::expire(MonotonicTime now) {
  if (now < next_lock_end_) return;
  next_lock_end_ = MonotonicTime::max();
  release_if([&](Runs::iterator run) {
    const MonotonicTime lock_end = run->second.lock->end;
    if (lock_end > now) {
      next_lock_end_ = std::min(next_lock_end_, lock_end);
    } else {
      counters_.expired += run->second.end - run->first;
    }
    return lock_end <= now;
  });
}

void ShareWindow::release(const std::string& member) {
  release_if([&](Runs::iterator run) { return run->second.lock->member == member; });
}

void ShareWindow::undo(std::uint64_t fetch_id) {
  for (auto& [first, run] : runs_) {
    if (!run.lock || run.lock->fetch_id != fetch_id) continue;
    run.lock.reset();
    --run.delivery_count;
    in_flight_ -= run.end - first;
  }
}

// --- Dead letters ---

std::vector<ShareSnapshot::Run> ShareWindow::next_dead_letters(std::int64_t records_max) const {
  std::vector<ShareSnapshot::Run> next;
  std::int64_t left = std::min(records_max, archiving_);
  for (auto each = runs_.begin(); left > 0; ++each) {
    const auto& [first, run] = *each;
    if (run.cause == DeadLetterCause::kNone) continue;
    next.push_back({first, std::min(run.end, first + left), run.delivery_count, run.cause});
    left -= next.back().end - first;
  }
  return next;
}

void ShareWindow::on_dead_letters_written(Offset first, Offset end) {
  const std::int64_t archiving_before = archiving_;
  split_at(end);
  for (auto run = split_at(first); run != runs_.end() && run->first < end;)
    run = run->second.cause == DeadLetterCause::kNone ? std::next(run) : finish(run);
  counters_.dead_letters += archiving_before - archiving_;
}

// --- Changes of the log ---

void ShareWindow::advance_log_start(Offset log_start, Offset lost_end) {
  counters_.lost += skip(Offset(0), {lost_end, kNoLeaderEpoch});
  skip(Offset(0), {log_start, kNoLeaderEpoch});
}

void ShareWindow::truncate(SharePosition end) {
  if (end.offset >= end_.offset) return;
  for (auto run = split_at(end.offset); run != runs_.end();) run = finish(run);
  end_ = end;
  ++version_;
}

}  // namespace millrace::broker
