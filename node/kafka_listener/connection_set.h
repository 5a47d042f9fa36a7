#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>

#include <atomic>
#include <deque>
#include <memory>
#include <set>
#include <vector>

#include "base/executor.h"
#include "node/kafka_listener/connection.h"
#include "node/log/log.h"

namespace millrace::node {

/// All connections of one loop.
///
/// Owner: the assembly; lives on its loop, except connection_count() and the stats, which any
/// thread may read. It is not pure only in that it logs.
class ConnectionSet final : private ConnectionHost {
 public:
  /// Metadata and other lookups get one of so many parts of the loop's time.
  static constexpr int kLookupTimeParts = 5;

  struct Shared {
    std::shared_ptr<BlockPool> pool;
    ClientMemory memory;
    std::shared_ptr<ClientQuotas> quotas = std::make_shared<ClientQuotas>();
  };
  /// What the set asks of its loop.
  struct Hooks {
    /// Runs a task after the events that are ready now.
    absl::AnyInvocable<void(Task)> later;
    /// Connections wait for memory: call resume_paused() soon, and again while has_paused().
    absl::AnyInvocable<void()> paused;
    /// Call end_throttles() at that time, instead of any time that was given before.
    absl::AnyInvocable<void(MonotonicTime)> throttled;
  };

  ConnectionSet(const Clock& clock, ConnectionLimits limits, Shared shared, RequestHandler& handler,
                Hooks hooks);
  ~ConnectionSet() override;
  /// Before anything else, when the constructor was given none.
  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }

  /// Takes over a connected stream. `on_gone` runs when the connection has been closed.
  void add(broker::ConnectionId id, std::unique_ptr<ByteStream> stream,
           broker::RequestContext context, Task on_gone);
  void reply(broker::RequestId request, broker::Reply reply);
  /// Enforces the time limits.
  void sweep();
  /// Lets the connections that wait for memory continue, in order, as far as there is some.
  void resume_paused();
  [[nodiscard]] bool has_paused() const;
  /// Lets the connections continue whose throttle time is over.
  void end_throttles();
  /// No further requests; connections close as their replies are written.
  void drain();
  void close_all();
  [[nodiscard]] ConnectionSample sample() const;
  [[nodiscard]] const RequestTimes& request_times() const { return times_; }

  [[nodiscard]] std::size_t connection_count() const { return count_.load(); }
  [[nodiscard]] MonotonicTime last_request_at() const { return last_request_at_.load(); }
  /// Closed for an error since the start.
  [[nodiscard]] std::uint64_t error_count() const { return errors_.load(); }

 private:
  struct Entry {
    std::unique_ptr<Connection> connection;
    Task on_gone;
  };

  MonotonicTime now() override { return clock_.now(); }
  MutableByteView scratch() override { return scratch_; }
  const ConnectionLimits& limits() const override { return limits_; }
  const ClientMemory& memory() const override { return shared_.memory; }
  bool has_waiters(MemoryUse use) const override {
    return !paused_[use].empty() || (use == MemoryUse::kResponses && !urgent_lookups_.empty());
  }
  RequestHandler& handler() override { return handler_; }
  RequestTimes& times() override { return times_; }
  ClientQuotas& quotas() override { return *shared_.quotas; }
  TimeBudget& lookup_time() override { return lookup_time_; }
  void on_request(MonotonicTime now) override {
    last_request_at_.store(now, std::memory_order_relaxed);
  }
  void flush_later(Connection& connection) override;
  void end_throttle_at(Connection& connection, MonotonicTime when) override;
  void resume_later(Connection& connection, MemoryUse use, bool is_urgent) override;
  void on_closed(Connection& connection, CloseKind kind, const std::string& reason) override;

  void release_unused_memory();
  bool try_resume_first(std::deque<broker::ConnectionId>& queue);
  void resume_lookups();
  Starvation find_starvation();
  void end_turn_later();
  void end_turn();
  template <class Action>
  void for_each(Action action);
  Connection* find(broker::ConnectionId id);

  const Clock& clock_;
  const ConnectionLimits limits_;
  const Shared shared_;
  RequestHandler& handler_;
  Hooks hooks_;
  std::vector<std::uint8_t> scratch_;
  absl::flat_hash_map<broker::ConnectionId, Entry> connections_;
  std::vector<broker::ConnectionId> to_flush_;
  std::vector<broker::ConnectionId> flushing_;  // empty between turns
  ByMemoryUse<std::deque<broker::ConnectionId>> paused_;
  ByMemoryUse<MemoryBudget::Decisions> decisions_;   // at the last sweep
  std::deque<broker::ConnectionId> urgent_lookups_;  // take turns with the other lookups
  bool is_urgent_turn_ = true;
  TimeBudget lookup_time_{kLookupTimeParts};
  MonotonicTime next_release_;
  std::set<std::pair<MonotonicTime, broker::ConnectionId>> throttle_ends_;
  std::vector<Entry> retired_;
  bool end_turn_scheduled_ = false;
  RequestTimes times_;
  LineLimit error_lines_;
  std::atomic<MonotonicTime> last_request_at_{};
  std::atomic<std::size_t> count_ = 0;
  std::atomic<std::uint64_t> errors_ = 0;
};

}  // namespace millrace::node
