#include "tests/sim/cluster/transactions/transaction_oracle.h"

#include <fmt/format.h>

namespace millrace::sim {

TransactionNumber TransactionOracle::begin(int producer) {
  known_.push_back({producer});
  return std::ssize(known_) - 1;
}

void TransactionOracle::on_stored(TransactionNumber number, PartitionIndex partition) {
  at(number).stored.insert(partition);
}

void TransactionOracle::on_committed(TransactionNumber number) {
  at(number).fate = Fate::kCommitted;
  last_committed_[at(number).producer] = number;
  ++commits_;
}

void TransactionOracle::on_given_up(TransactionNumber number) {
  if (at(number).fate == Fate::kOpen) at(number).fate = Fate::kAborted;
}

void TransactionOracle::on_seen(TransactionNumber number) {
  Fate& fate = at(number).fate;
  if (fate == Fate::kOpen)
    violate_(fmt::format("T8: transaction {} is seen while it is open", number));
  if (fate == Fate::kAborted)
    violate_(fmt::format("T3: transaction {} is seen, and was aborted", number));
  fate = Fate::kCommitted;
}

void TransactionOracle::on_offset(int producer, Offset offset) {
  if (offset != kNoOffset) on_seen(offset.value());
  const auto last = last_committed_.find(producer);
  if (last != last_committed_.end() && offset.value() < last->second)
    violate_(
        fmt::format("T10: offset {} is told after {} was committed", offset.value(), last->second));
}

void TransactionOracle::check_all(const std::vector<CommittedView>& views) {
  std::vector<std::map<int, TransactionNumber>> last(views.size());
  for (TransactionNumber number = 0; number < std::ssize(known_); ++number) {
    if (at(number).fate != Fate::kCommitted) continue;
    for (const PartitionIndex partition : at(number).stored) {
      const auto index = static_cast<std::size_t>(partition.value());
      last.at(index)[at(number).producer] = number;
      if (!views.at(index).transactions.contains(number))
        violate_(
            fmt::format("T2: transaction {} is committed, and not in partition {}", number, index));
    }
  }
  for (std::size_t index = 0; index < views.size(); ++index) {
    if (views[index].last_of_producer != last[index])
      violate_(fmt::format("T3: a key of partition {} lacks its last committed value", index));
  }
}

}  // namespace millrace::sim
