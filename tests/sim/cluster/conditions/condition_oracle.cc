#include "tests/sim/cluster/conditions/condition_oracle.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::sim {

BatchNumber ConditionOracle::new_batch(std::vector<ConditionalRecord> records) {
  batches_.push_back({std::move(records)});
  return std::ssize(batches_) - 1;
}

void ConditionOracle::on_committed(BatchNumber number, Offset base_offset) {
  Batch& committed = batches_.at(static_cast<std::size_t>(number));
  if (committed.is_refused)
    cluster_.violate(fmt::format("C1: conditional batch {} was refused, and is stored", number));
  if (committed.base_offset == base_offset) return;
  // A batch that is stored twice breaks its own conditions, if it has any.
  committed.base_offset = base_offset;
  Offset offset = base_offset;
  for (const ConditionalRecord& record : committed.records) {
    add_record(record, offset);
    offset = offset + 1;
  }
  end_ = std::max(end_, offset);
}

void ConditionOracle::add_record(const ConditionalRecord& record, Offset offset) {
  if (!offsets_.insert(offset).second)
    cluster_.violate(
        fmt::format("I1: two conditional records were committed at offset {}", offset.value()));
  if (record.if_offset && *record.if_offset != offset) {
    cluster_.violate(fmt::format("C1: the record at offset {} was only for offset {}",
                                 offset.value(), record.if_offset->value()));
  }
  auto& history = keys_[record.key];
  const auto added = history.emplace(offset, record.unchanged_after).first;
  const auto check_neighbours = [&](auto earlier, auto later) {
    if (!later->second || earlier->first <= *later->second) return;
    cluster_.violate(fmt::format(
        "C1: the record at offset {} needed key {} unchanged after {}, and the key has a record at "
        "{}",
        later->first.value(), record.key, later->second->value(), earlier->first.value()));
  };
  if (added != history.begin()) check_neighbours(std::prev(added), added);
  if (std::next(added) != history.end()) check_neighbours(added, std::next(added));
}

void ConditionOracle::on_refused(BatchNumber number) {
  if (is_committed(number))
    cluster_.violate(fmt::format("C1: conditional batch {} is stored, and was refused", number));
  batches_.at(static_cast<std::size_t>(number)).is_refused = true;
}

Offset ConditionOracle::last_offset_of(std::int64_t key) const {
  const auto found = keys_.find(key);
  return found == keys_.end() ? kNoOffset : found->second.rbegin()->first;
}

}  // namespace millrace::sim
