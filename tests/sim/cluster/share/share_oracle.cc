#include "tests/sim/cluster/share/share_oracle.h"

#include <fmt/format.h>

namespace millrace::sim {

using broker::AcknowledgeType;

void ShareOracle::on_delivered(const broker::AcquiredRange& range, Moment fetched_at,
                               MonotonicTime time) {
  if (range.delivery_count < 1 || range.delivery_count > delivery_limit_)
    violate(fmt::format("Q4: offset {} has the delivery count {}", range.first.value(),
                        range.delivery_count));
  for (Offset offset = range.first; offset < range.end; offset = offset + 1) {
    const Record& record = records_[offset];
    if (record.finished_at != 0 && record.finished_at < fetched_at)
      violate(fmt::format("Q1: offset {} was confirmed, and is delivered again", offset.value()));
    if (record.released_at < fetched_at && range.delivery_count <= record.released_count)
      violate(fmt::format("Q4: the release of delivery {} of offset {} is forgotten",
                          record.released_count, offset.value()));
    if (record.released_at < fetched_at && time < record.earliest_due)
      violate(
          fmt::format("Q9: offset {} is delivered before its backoff has ended", offset.value()));
  }
}

void ShareOracle::on_sent(const broker::AcquiredRange& range, AcknowledgeType type) {
  if (type == AcknowledgeType::kRelease || type == AcknowledgeType::kRenew) return;
  for (Offset offset = range.first; offset < range.end; offset = offset + 1) {
    Record& record = records_[offset];
    (type == AcknowledgeType::kReject ? record.is_rejection_sent : record.is_acceptance_sent) =
        true;
  }
}

void ShareOracle::on_confirmed(const broker::AcquiredRange& range, AcknowledgeType type,
                               MonotonicTime earliest_failure) {
  if (type == AcknowledgeType::kRenew) return;
  for (Offset offset = range.first; offset < range.end; offset = offset + 1) {
    Record& record = records_[offset];
    if (type == AcknowledgeType::kRelease) {
      record.released_at = now();
      record.released_count = range.delivery_count;
      record.earliest_due = earliest_failure + backoff_.after(range.delivery_count);
    } else if (record.finished_at == 0) {
      record.finished_at = now();
      ++confirmed_records_;
    }
  }
}

void ShareOracle::check_finished(Offset first, Offset end) const {
  for (Offset offset = first; offset < end; offset = offset + 1) {
    const auto record = records_.find(offset);
    if (record == records_.end() ||
        !(record->second.is_acceptance_sent || record->second.is_rejection_sent))
      violate(fmt::format("Q3: offset {} was skipped", offset.value()));
  }
}

void ShareOracle::check_dead_letters(const std::set<Offset>& letters, Offset first) const {
  for (const auto& [offset, record] : records_) {
    if (offset >= first && record.is_rejection_sent && !record.is_acceptance_sent &&
        !letters.contains(offset))
      violate(fmt::format("Q8: offset {} was rejected, and has no dead letter", offset.value()));
  }
}

}  // namespace millrace::sim
