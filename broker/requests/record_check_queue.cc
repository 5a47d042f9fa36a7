#include "broker/requests/record_check_queue.h"

namespace millrace::broker {

void RecordCheckQueue::add(ConnectionId connection, Append append) {
  if (append.check && append.check->recompression)
    append.check->recompression->memory = recompression_memory_;
  if (!holds(connection)) turns_.push_back(connection);
  appends_[connection].push_back(std::move(append));
}

std::optional<RecordCheckJob> RecordCheckQueue::take_next() {
  if (is_running_ || turns_.empty() || recompression_memory_->available() == 0) return std::nullopt;
  is_running_ = true;
  return appends_.at(turns_.front()).front().check;
}

RecordCheckQueue::Released RecordCheckQueue::on_checked(RecordsChecked checked) {
  is_running_ = false;
  const ConnectionId connection = turns_.front();
  turns_.pop_front();
  std::deque<Append>& waiting = appends_.at(connection);
  Released released;
  AppendRequest& first = waiting.front().ask;
  if (checked.batch) {
    if (first.batch.has_unchecked_records) first.conditions = std::move(checked.conditions);
    first.batch = *std::move(checked.batch);
    waiting.front().check.reset();
  } else {
    auto& [error, indexes] = checked.batch.error();
    released.refusal = {.token = first.reply_to.token,
                        .slot = first.slot,
                        .error = std::move(error),
                        .invalid_records = std::move(indexes)};
    waiting.pop_front();
  }
  for (; !waiting.empty() && !waiting.front().check; waiting.pop_front())
    released.appends.push_back(std::move(waiting.front().ask));
  if (waiting.empty()) {
    appends_.erase(connection);
  } else {
    turns_.push_back(connection);
  }
  return released;
}

}  // namespace millrace::broker
