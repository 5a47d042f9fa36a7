#include "broker/transactions/transaction_coordinator.h"

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"
#include "broker/transactions/transaction_records.h"

namespace millrace::broker {

using kafka::KafkaError;

// --- Loading ---

Status TransactionCoordinator::replay(ByteView key, std::optional<ByteView> value) {
  ASSIGN_OR_RETURN(auto record, decode_transaction_record(key, value));
  if (record.transaction) {
    entries_[record.transactional_id].stored = std::move(record.transaction);
  } else {
    entries_.erase(record.transactional_id);
  }
  return {};
}

void TransactionCoordinator::on_loaded() {
  for (auto& [id, entry] : entries_) {
    if (planted(Bug::kMarkersNotResumed) && entry.stored->is_ending())
      entry.stored = completed(*entry.stored, now_.wall);
    id_bytes_ += id.size();
    enter_state(id, entry);
    note_if_idle(id, entry);
  }
}

// --- Time ---

/// Returns the monotonic time at which `period` ends. That is never more than a whole period from
/// now, even if `since` comes from another node's wall clock.
MonotonicTime TransactionCoordinator::end_of(Duration period, TimestampMs since) const {
  const auto whole = std::chrono::duration_cast<std::chrono::milliseconds>(period);
  const std::chrono::milliseconds passed(
      std::clamp<std::int64_t>(now_.wall - since, 0, whole.count()));
  return now_.mono + (whole - passed);
}

void TransactionCoordinator::set_due(const std::string& id, Entry& entry, MonotonicTime due) {
  due_.erase({entry.due, id});
  entry.due = due;
  if (due != MonotonicTime::max()) due_.emplace(due, id);
}

void TransactionCoordinator::enter_state(const std::string& id, Entry& entry) {
  const Transaction& transaction = *entry.stored;
  if (transaction.is_ending()) {
    ending_.push_back(id);
    set_due(id, entry, MonotonicTime::max());
  } else if (transaction.is_ongoing()) {
    const std::chrono::milliseconds timeout(transaction.timeout_ms);
    set_due(id, entry, end_of(timeout, transaction.started_at));
  } else {
    set_due(id, entry, end_of(id_expiry_, transaction.changed_at));
  }
}

void TransactionCoordinator::refuse_waiting(Entry& entry, MonotonicTime until, KafkaError queued,
                                            KafkaError undecided) {
  if (entry.storing && entry.storing->deadline <= until) {
    for (Answer& answer : std::exchange(entry.storing->waiting, {})) answer({undecided});
  }
  for (; !entry.queue.empty() && entry.queue.front().deadline <= until; entry.queue.pop_front())
    entry.queue.front().answer({queued});
}

void TransactionCoordinator::on_tick() {
  for (const std::string& id : busy_) {
    refuse_waiting(entries_.at(id), now_.mono, KafkaError::kConcurrentTransactions,
                   KafkaError::kCoordinatorNotAvailable);
  }
  // An id with an append in flight is checked again in on_outcome().
  while (!due_.empty() && due_.begin()->first <= now_.mono)
    advance(entries_.find(due_.extract(due_.begin()).value().second));
}

void TransactionCoordinator::resign() {
  for (const std::string& id : busy_) {
    refuse_waiting(entries_.at(id), MonotonicTime::max(), KafkaError::kNotCoordinator,
                   KafkaError::kNotCoordinator);
  }
}

// --- Requests ---

void TransactionCoordinator::on_request(const std::string& id, TransactionRequest request,
                                        std::optional<ConnectionId> connection, Answer answer) {
  auto at = entries_.find(id);
  if (at == entries_.end()) {
    if (std::holds_alternative<InitProducer>(request) && !make_room(id.size()))
      return answer({KafkaError::kPolicyViolation});
    at = entries_.try_emplace(id).first;
    id_bytes_ += id.size();
  }
  auto& queue = at->second.queue;
  if (queue.size() >= kQueuedTransactionRequestsMax)
    return answer({KafkaError::kConcurrentTransactions});
  queue.push_back(
      {std::move(request), connection, std::move(answer), now_.mono + kTransactionQueueTimeMax});
  advance(at);
}

bool TransactionCoordinator::make_room(std::size_t id_bytes) {
  while (entries_.size() - leaving_ids_ >= ids_max_ ||
         id_bytes_ - leaving_id_bytes_ + id_bytes > id_bytes_max()) {
    if (idle_.empty()) return false;
    auto& [id, entry] = *entries_.find(std::string(idle_.begin()->second));
    store(id, entry, std::nullopt, {});
    busy_.insert(id);
    ++evictions_;
  }
  return true;
}

void TransactionCoordinator::note_if_idle(const std::string& id, const Entry& entry) {
  if (entry.stored && !entry.stored->is_ongoing() && !entry.stored->is_ending())
    idle_.emplace(entry.stored->changed_at, id);
}

void TransactionCoordinator::on_markers_written(const std::string& id) {
  const auto at = entries_.find(id);
  set_due(id, at->second, now_.mono + kTransactionCompletionDelay);
  advance(at);
}

void TransactionCoordinator::advance(Entries::iterator at) {
  auto& [id, entry] = *at;
  while (!entry.storing) {
    const bool is_due = entry.stored && entry.due <= now_.mono;
    if (entry.stored && entry.stored->is_ending()) {
      if (is_due || (entry.has_all_markers() && !entry.queue.empty()))
        store(id, entry, completed(*entry.stored, now_.wall), {});
      break;
    }
    if (is_due && entry.stored->is_ongoing()) {
      store(id, entry, timed_out(*entry.stored, now_.wall), {});
    } else if (!entry.queue.empty()) {
      decide_next(id, entry);
    } else if (is_due) {
      store(id, entry, std::nullopt, {});
    } else {
      break;
    }
  }
  if (entry.storing || !entry.queue.empty()) {
    busy_.insert(id);
    return;
  }
  busy_.erase(id);
  if (entry.stored) return;
  set_due(id, entry, MonotonicTime::max());
  id_bytes_ -= id.size();
  entries_.erase(at);
}

/// A client that has abandoned a connection repeats its request on a new one. If the first copy
/// arrives after all, it would end or extend the next transaction. A request with another producer
/// epoch is not such a copy, however old its connection is.
bool TransactionCoordinator::is_late(Entry& entry, const Request& request) {
  if (!request.connection || planted(Bug::kLateEndTaken)) return false;
  const auto* const adding = std::get_if<AddPartitions>(&request.body);
  const auto* const end = std::get_if<EndTransaction>(&request.body);
  if (adding == nullptr && end == nullptr) return false;
  const kafka::ProducerIdAndEpoch producer = adding != nullptr ? adding->producer : end->producer;
  if (producer == entry.last_adder && *request.connection < entry.last_adding) return true;
  if (adding != nullptr) {
    entry.last_adding = *request.connection;
    entry.last_adder = producer;
  }
  return false;
}

void TransactionCoordinator::decide_next(const std::string& id, Entry& entry) {
  const Transaction* const current = entry.stored ? &*entry.stored : nullptr;
  TransactionDecision decision = decide(current, entry.queue.front().body, now_.wall);
  if (decision.is_decided_again) return store(id, entry, std::move(decision.next), {});
  Request request = std::move(entry.queue.front());
  entry.queue.pop_front();
  if (decision.error != KafkaError::kNone) return request.answer({decision.error});
  if (is_late(entry, request))
    return request.answer({.error = KafkaError::kNotCoordinator, .is_late = true});
  if (!decision.next) return request.answer({});
  std::vector<Answer> waiting;
  if (planted(Bug::kDecisionNotAwaited) && decision.next->is_ending()) {
    request.answer({.producer = decision.next->next_producer()});
  } else {
    waiting.push_back(std::move(request.answer));
  }
  store(id, entry, std::move(decision.next), std::move(waiting));
}

// --- Storing ---

void TransactionCoordinator::store(const std::string& id, Entry& entry,
                                   std::optional<Transaction> next, std::vector<Answer> waiting) {
  while (next && !next->is_ending() && !entry.queue.empty() &&
         std::holds_alternative<AddPartitions>(entry.queue.front().body)) {
    Request& request = entry.queue.front();
    const auto& adding = std::get<AddPartitions>(request.body);
    if (error_of_adding(&*next, adding) != KafkaError::kNone || is_late(entry, request)) break;
    add_partitions(*next, adding, now_.wall);
    waiting.push_back(std::move(request.answer));
    entry.queue.pop_front();
  }
  if (entry.stored) idle_.erase({entry.stored->changed_at, id});
  if (!next) {
    ++leaving_ids_;
    leaving_id_bytes_ += id.size();
  }
  KeyedRecord record = encode_transaction_record(id, next ? &*next : nullptr);
  const std::size_t bytes = record.key.size() + (record.value ? record.value->size() : 0);
  appends_.push_back({++last_append_, {std::move(record)}, undecided_bytes_});
  undecided_[last_append_] = id;
  undecided_bytes_ += bytes;
  entry.storing =
      Storing{std::move(next), std::move(waiting), now_.mono + kCoordinatorStoreTimeMax, bytes};
}

void TransactionCoordinator::on_outcome(std::uint64_t number, bool is_committed) {
  const auto at = entries_.find(undecided_.extract(number).mapped());
  auto& [id, entry] = *at;
  Storing done = std::move(*entry.storing);
  entry.storing.reset();
  undecided_bytes_ -= done.bytes;
  if (!done.next) {
    --leaving_ids_;
    leaving_id_bytes_ -= id.size();
  }
  TransactionOutcome outcome;
  if (is_committed) {
    entry.stored = std::move(done.next);
    if (entry.stored) {
      outcome.producer = entry.stored->next_producer();
      enter_state(id, entry);
    }
  } else {
    outcome.error = KafkaError::kCoordinatorNotAvailable;
    set_due(id, entry, std::max(entry.due, now_.mono + kTransactionRetry));
    // The records of the queued requests would be rejected too, and immediately.
    refuse_waiting(entry, MonotonicTime::max(), outcome.error, outcome.error);
  }
  note_if_idle(id, entry);
  for (Answer& answer : done.waiting) answer(outcome);
  advance(at);
}

// --- Operators ---

double TransactionCoordinator::used_ratio() const {
  return std::min(1.0,
                  std::max(static_cast<double>(entries_.size()) / static_cast<double>(ids_max_),
                           static_cast<double>(id_bytes_) / static_cast<double>(id_bytes_max())));
}

const Transaction* TransactionCoordinator::find(const std::string& id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() || !found->second.stored ? nullptr : &*found->second.stored;
}

std::optional<Transaction> TransactionCoordinator::describe(const std::string& id) const {
  const Transaction* const stored = find(id);
  if (stored == nullptr) return std::nullopt;
  return entries_.at(id).has_all_markers() ? completed(*stored, stored->changed_at) : *stored;
}

void TransactionCoordinator::list(std::vector<ListedTransaction>& into) const {
  for (const auto& [id, entry] : entries_) {
    if (const auto shown = describe(id))
      into.push_back({id, shown->producer.id, shown->state, shown->started_at});
  }
}

}  // namespace millrace::broker
