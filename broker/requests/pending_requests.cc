#include "broker/requests/pending_requests.h"

namespace millrace::broker {

void PendingRequests::add(Token token, std::unique_ptr<PendingRequest> request,
                          std::optional<MonotonicTime> deadline) {
  by_connection_[request->call().id.connection].insert(token);
  const bool is_new = requests_.emplace(token, Entry{std::move(request), deadline}).second;
  CHECK(is_new);
  if (deadline) deadlines_.emplace(*deadline, token);
}

void PendingRequests::remove(Token token) {
  const auto found = requests_.find(token);
  CHECK(found != requests_.end());
  if (found->second.deadline) deadlines_.erase({*found->second.deadline, token});
  awaiting_metadata_.erase(token);
  const auto connection = by_connection_.find(found->second.request->call().id.connection);
  if (connection != by_connection_.end()) connection->second.erase(token);
  requests_.erase(found);
}

void PendingRequests::set_deadline(Token token, MonotonicTime deadline) {
  if (const auto old = std::exchange(requests_.at(token).deadline, deadline))
    deadlines_.erase({*old, token});
  deadlines_.emplace(deadline, token);
}

void PendingRequests::on_response(Token token, AnyResponse response) {
  const auto found = requests_.find(token);
  if (found == requests_.end()) return;
  if (found->second.request->on_any_response(context_, response)) remove(token);
}

void PendingRequests::on_metadata() {
  const std::set<Token> waiting = awaiting_metadata_;
  for (const Token token : waiting) {
    if (requests_.at(token).request->on_metadata(context_)) remove(token);
  }
}

void PendingRequests::on_tick(MonotonicTime now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const Token token = deadlines_.begin()->second;
    deadlines_.erase(deadlines_.begin());
    Entry& entry = requests_.at(token);
    entry.deadline.reset();
    if (entry.request->on_deadline(context_)) remove(token);
  }
}

std::set<Token> PendingRequests::on_connection_closed(ConnectionId connection) {
  auto closed = by_connection_.extract(connection);
  if (closed.empty()) return {};
  for (const Token token : closed.mapped()) {
    requests_.at(token).request->on_abandoned(context_);
    remove(token);
  }
  return std::move(closed.mapped());
}

bool PendingRequests::has_request_of(ConnectionId connection) const {
  const auto found = by_connection_.find(connection);
  return found != by_connection_.end() && !found->second.empty();
}

const Call* PendingRequests::only_call_of(ConnectionId connection) const {
  const auto found = by_connection_.find(connection);
  if (found == by_connection_.end() || found->second.size() != 1) return nullptr;
  return &requests_.at(*found->second.begin()).request->call();
}

std::optional<MonotonicTime> PendingRequests::next_deadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

}  // namespace millrace::broker
