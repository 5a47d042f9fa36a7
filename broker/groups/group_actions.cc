#include "broker/groups/group_actions.h"

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

using kafka::KafkaError;

void GroupActions::store(std::vector<KeyedRecord> records, Completion completion,
                         ApplyOutcome apply_outcome,
                         std::optional<TransactionalWrite> transaction) {
  std::size_t bytes = 0;
  for (const KeyedRecord& record : records)
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  ++last_;
  appends_.push_back({last_, std::move(records), undecided_bytes_, std::move(transaction)});
  undecided_.emplace(last_, Undecided{bytes, std::move(apply_outcome)});
  waiting_.emplace(last_, Waiting{now.mono + kCoordinatorStoreTimeMax, std::move(completion)});
  undecided_bytes_ += bytes;
}

void GroupActions::on_outcome(std::uint64_t number, KafkaError error) {
  auto known = undecided_.extract(number);
  if (known.empty()) return;
  undecided_bytes_ -= known.mapped().bytes;
  if (known.mapped().apply_outcome)
    std::move(known.mapped().apply_outcome)(error == KafkaError::kNone);
  complete_waiter(number, error);
}

void GroupActions::complete_waiter(std::uint64_t number, KafkaError error) {
  auto waiting = waiting_.extract(number);
  if (!waiting.empty()) std::move(waiting.mapped().completion)(error);
}

void GroupActions::on_tick() {
  while (!waiting_.empty() && waiting_.begin()->second.end <= now.mono) {
    const std::uint64_t number = waiting_.begin()->first;
    if (planted(Bug::kLateCommitsForgotten)) {
      on_outcome(number, KafkaError::kCoordinatorNotAvailable);
    } else {
      complete_waiter(number, KafkaError::kCoordinatorNotAvailable);
    }
  }
}

void GroupActions::fail_all(KafkaError error) {
  const std::uint64_t last = last_;  // the callbacks may start further appends
  while (!undecided_.empty() && undecided_.begin()->first <= last)
    on_outcome(undecided_.begin()->first, error);
}

}  // namespace millrace::broker
