#include "node/kafka_listener/connection_set.h"

#include <algorithm>

namespace millrace::node {
namespace {

/// Large enough for the small requests that arrive together, small enough that copying the head of
/// a large one out of it does not matter.
constexpr std::size_t kScratchBytes = 16 << 10;
constexpr int kErrorLinesPerInterval = 10;
constexpr Duration kErrorLineInterval = std::chrono::seconds(10);

}  // namespace

ConnectionSet::ConnectionSet(const Clock& clock, ConnectionLimits limits, Shared shared,
                             RequestHandler& handler, Hooks hooks)
    : clock_(clock),
      limits_(limits),
      shared_(std::move(shared)),
      handler_(handler),
      hooks_(std::move(hooks)),
      scratch_(kScratchBytes),
      error_lines_(kErrorLinesPerInterval, kErrorLineInterval) {}

ConnectionSet::~ConnectionSet() = default;

void ConnectionSet::add(broker::ConnectionId id, std::unique_ptr<ByteStream> stream,
                        broker::RequestContext context, Task on_gone) {
  ConnectionHost& host = *this;
  auto connection =
      std::make_unique<Connection>(id, std::move(stream), host, shared_.pool, std::move(context));
  auto* raw = connection.get();
  CHECK(connections_.try_emplace(id, Entry{std::move(connection), std::move(on_gone)}).second);
  count_.store(connections_.size());
  raw->start();
}

Connection* ConnectionSet::find(broker::ConnectionId id) {
  const auto found = connections_.find(id);
  return found == connections_.end() ? nullptr : found->second.connection.get();
}

void ConnectionSet::reply(broker::RequestId request, broker::Reply reply) {
  if (auto* connection = find(request.connection)) {
    connection->reply(request.sequence, std::move(reply));
  }
}

ConnectionSample ConnectionSet::sample() const {
  ConnectionSample sample{times_, {}};
  for (const auto& [id, entry] : connections_)
    ++sample.by_listener[entry.connection->context().listener];
  return sample;
}

void ConnectionSet::flush_later(Connection& connection) {
  to_flush_.push_back(connection.id());
  end_turn_later();
}

void ConnectionSet::resume_later(Connection& connection, MemoryUse use, bool is_urgent) {
  const bool is_first = !has_paused();
  (is_urgent ? urgent_lookups_ : paused_[use]).push_back(connection.id());
  if (is_first) hooks_.paused();
}

void ConnectionSet::end_throttle_at(Connection& connection, MonotonicTime when) {
  const auto added = throttle_ends_.emplace(when, connection.id()).first;
  if (added == throttle_ends_.begin()) hooks_.throttled(when);
}

void ConnectionSet::end_throttles() {
  const MonotonicTime at = now();
  while (!throttle_ends_.empty() && throttle_ends_.begin()->first <= at) {
    const broker::ConnectionId id = throttle_ends_.extract(throttle_ends_.begin()).value().second;
    if (auto* connection = find(id)) connection->end_throttle(at);
  }
  if (!throttle_ends_.empty()) hooks_.throttled(throttle_ends_.begin()->first);
}

void ConnectionSet::end_turn_later() {
  if (std::exchange(end_turn_scheduled_, true)) return;
  hooks_.later([this] { end_turn(); });
}

void ConnectionSet::end_turn() {
  end_turn_scheduled_ = false;
  flushing_.swap(to_flush_);
  for (const auto id : flushing_) {
    if (auto* connection = find(id)) connection->flush();
  }
  flushing_.clear();
  for (auto& entry : std::exchange(retired_, {})) {
    if (entry.on_gone) std::move(entry.on_gone)();
  }
}

void ConnectionSet::on_closed(Connection& connection, CloseKind kind, const std::string& reason) {
  const auto id = connection.id();
  const auto found = connections_.find(id);
  CHECK(found != connections_.end());
  if (kind == CloseKind::kError) {
    errors_.fetch_add(1);
    if (error_lines_.allow(now())) {
      log_warn("closed a connection", {{"reason", reason},
                                       {"client", connection.context().client_host},
                                       {"listener", connection.context().listener},
                                       error_lines_.take_suppressed()});
    }
  }
  retired_.push_back(std::move(found->second));
  connections_.erase(found);
  count_.store(connections_.size());
  handler_.on_connection_closed(id);
  end_turn_later();
}

/// For actions that may close connections.
template <class Action>
void ConnectionSet::for_each(Action action) {
  std::vector<broker::ConnectionId> ids;
  ids.reserve(connections_.size());
  for (const auto& [id, entry] : connections_) ids.push_back(id);
  for (const auto id : ids) {
    if (auto* connection = find(id)) action(*connection);
  }
}

void ConnectionSet::sweep() {
  release_unused_memory();
  for_each([at = now(), starvation = find_starvation()](Connection& connection) {
    connection.sweep(at);
    connection.close_if_blocking(starvation, at);
  });
}

Starvation ConnectionSet::find_starvation() {
  Starvation starvation;
  for (const MemoryShare& share : kMemoryShares) {
    const MemoryBudget& budget = *memory()[share.use];
    const MemoryBudget::Decisions now = budget.decisions();
    const MemoryBudget::Decisions before = std::exchange(decisions_[share.use], now);
    starvation[share.use] =
        budget.available() == 0 && now.refused > before.refused && now.admitted == before.admitted;
  }
  return starvation;
}

bool ConnectionSet::has_paused() const {
  return !urgent_lookups_.empty() ||
         std::ranges::any_of(paused_.values, [](const auto& queue) { return !queue.empty(); });
}

void ConnectionSet::release_unused_memory() {
  if (memory()[MemoryUse::kRequests]->available() > 0 || now() < next_release_) return;
  next_release_ = now() + limits_.reservation_timeout / 2;
  for_each([at = now()](Connection& connection) { connection.release_unused_memory(at); });
}

/// Returns false if the queue is empty, or its first connection has to wait longer.
bool ConnectionSet::try_resume_first(std::deque<broker::ConnectionId>& queue) {
  if (queue.empty()) return false;
  Connection* const connection = find(queue.front());
  if (connection != nullptr && !connection->try_resume()) return false;
  queue.pop_front();
  return true;
}

void ConnectionSet::resume_lookups() {
  auto& others = paused_[MemoryUse::kResponses];
  while (true) {
    const bool is_urgent = !urgent_lookups_.empty() && (is_urgent_turn_ || others.empty());
    if (!try_resume_first(is_urgent ? urgent_lookups_ : others)) return;
    is_urgent_turn_ = !is_urgent;
  }
}

void ConnectionSet::resume_paused() {
  release_unused_memory();
  for (const MemoryShare& share : kMemoryShares) {
    if (share.use == MemoryUse::kResponses) {
      resume_lookups();
    } else {
      while (try_resume_first(paused_[share.use])) continue;
    }
  }
}

void ConnectionSet::drain() {
  for_each([](Connection& connection) { connection.drain(); });
}

void ConnectionSet::close_all() {
  for_each([](Connection& connection) { connection.close(CloseKind::kStop, "the node stops"); });
}

}  // namespace millrace::node
