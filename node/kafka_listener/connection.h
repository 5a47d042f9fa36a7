#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "broker/dispatch/api_table.h"
#include "node/kafka_listener/byte_stream.h"
#include "node/kafka_listener/frame_reader.h"
#include "node/kafka_listener/limits.h"
#include "node/kafka_listener/progress_window.h"
#include "node/kafka_listener/reply_queue.h"
#include "node/kafka_listener/request_handler.h"
#include "node/kafka_listener/request_timer.h"
#include "node/kafka_listener/time_budget.h"
#include "node/quota/connection_quota.h"

namespace millrace::node {

/// Why a connection ended.
enum class CloseKind {
  kPeer,   // the client closed it between requests
  kIdle,   // connections.max.idle.ms
  kStop,   // the node stops
  kError,  // anything else; worth a log line
};

/// Which budgets have refused clients and admitted none since the last sweep.
using Starvation = ByMemoryUse<bool>;

/// What a connection needs from the loop it lives on. ConnectionSet implements it.
class ConnectionHost {
 public:
  virtual ~ConnectionHost() = default;
  [[nodiscard]] virtual MonotonicTime now() = 0;
  /// Memory to receive into, shared by all connections of the loop; its content is valid until the
  /// next call.
  [[nodiscard]] virtual MutableByteView scratch() = 0;
  [[nodiscard]] virtual const ConnectionLimits& limits() const = 0;
  [[nodiscard]] virtual const ClientMemory& memory() const = 0;
  /// Whether connections of this loop wait for such memory. They come first.
  [[nodiscard]] virtual bool has_waiters(MemoryUse use) const = 0;
  [[nodiscard]] virtual RequestHandler& handler() = 0;
  [[nodiscard]] virtual RequestTimes& times() = 0;
  [[nodiscard]] virtual ClientQuotas& quotas() = 0;
  /// The time for requests with large responses, such as Metadata. Without any, they wait in the
  /// queue of MemoryUse::kResponses.
  [[nodiscard]] virtual TimeBudget& lookup_time() = 0;
  virtual void on_request(MonotonicTime now) = 0;
  /// Output has gathered: call flush() at the end of this turn.
  virtual void flush_later(class Connection& connection) = 0;
  /// The connection waits for memory: call try_resume() until it succeeds. An urgent lookup has a
  /// queue of its own.
  virtual void resume_later(class Connection& connection, MemoryUse use, bool is_urgent) = 0;
  /// The client is throttled: call end_throttle() at that time.
  virtual void end_throttle_at(class Connection& connection, MonotonicTime when) = 0;
  /// The stream is closed; destroy the connection once no call into it is on the stack.
  virtual void on_closed(class Connection& connection, CloseKind kind,
                         const std::string& reason) = 0;
};

/// One client connection: reads requests, hands them over, writes replies in the order of requests.
/// When a limit or a quota is reached it stops reading, and TCP makes the client wait.
///
/// Owner: the loop's ConnectionSet; lives on that loop. Invariants:
/// 1. While idle it holds no buffer.
/// 2. Requests take effect in the order of arrival: a request is dispatched when all earlier ones
///    have their response. Only Produce behind Produce and OffsetCommit behind OffsetCommit
///    overlap, up to limits().in_flight_requests_max.
/// 3. A fetch, whose response may be huge, is dispatched only when all earlier responses are
///    written, so a connection holds at most one such response.
/// 4. Until the client has logged in, where it has to, one request is in flight at most.
/// 5. After close() the handler is never called for it again.
class Connection final : private ByteStream::Events {
 public:
  Connection(broker::ConnectionId id, std::unique_ptr<ByteStream> stream, ConnectionHost& host,
             std::shared_ptr<BlockPool> pool, broker::RequestContext context);
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Begins to read.
  void start();
  /// `sequence` as given to the handler. Late replies to a closed connection are dropped.
  void reply(std::uint64_t sequence, broker::Reply reply);
  /// Writes what there is.
  void flush();
  /// Returns false while there is still no memory.
  bool try_resume();
  /// Gives up the memory for the rest of a request that is not arriving.
  void release_unused_memory(MonotonicTime now);
  /// Continues with the requests, unless the client is still throttled.
  void end_throttle(MonotonicTime now);
  /// Checks the time limits; called every second or so.
  void sweep(MonotonicTime now);
  /// Closes the connection if it has stalled with memory that others need.
  void close_if_blocking(Starvation starvation, MonotonicTime now);
  /// Reads no further request; closes when the replies to those in flight are written.
  void drain();
  void close(CloseKind kind, const std::string& reason);

  [[nodiscard]] broker::ConnectionId id() const { return id_; }
  [[nodiscard]] const broker::RequestContext& context() const { return context_; }

 private:
  void on_readable() override;
  void on_writable() override;

  std::size_t read_once();
  void dispatch();
  [[nodiscard]] bool may_dispatch(const SharedBytes& frame) const;
  [[nodiscard]] bool may_read() const;
  void continue_reading();
  void stop_taking_requests();
  void close_if_drained();
  void discard_input();
  [[nodiscard]] FrameBounds frame_bounds() const;
  bool try_admit(const SharedBytes& frame);
  [[nodiscard]] bool may_reserve() const;
  [[nodiscard]] MemoryUse request_queue() const;
  bool try_reserve();
  bool has_room_for(MemoryUse use);
  void await(MemoryUse use);
  void update_reply_charge();
  void write_replies();

  const broker::ConnectionId id_;
  const std::unique_ptr<ByteStream> stream_;
  ConnectionHost& host_;
  FrameReader reader_;
  std::deque<SharedBytes> waiting_;  // received, not handed over yet
  MonotonicTime received_at_;        // of all of them: nothing is read while any waits
  ReplyQueue replies_;
  std::optional<kafka::ApiKey> last_api_;        // of the request that was dispatched last
  std::optional<MonotonicTime> last_lookup_at_;  // of a request with a large response
  RequestTimer timer_;
  ConnectionQuota quota_;
  std::optional<MonotonicTime> throttle_timer_;  // the last time given to end_throttle_at()
  MemoryUse reply_use_ = MemoryUse::kResponses;
  MemoryCharge reply_charge_;
  broker::RequestContext context_;
  const MonotonicTime opened_at_;
  MonotonicTime last_activity_;
  ProgressWindow receiving_;
  ProgressWindow sending_;
  bool read_armed_ = false;
  bool write_armed_ = false;
  bool flush_scheduled_ = false;
  std::optional<MemoryUse> awaited_;  // the connection is in the queue of this budget
  bool is_admitted_ = false;          // the first waiting request has had its turn in that queue
  /// When the current frame got its reservation, and whether the last such frame arrived within
  /// kPromptTime of it.
  MonotonicTime reserved_at_;
  bool is_prompt_ = false;
  bool draining_ = false;  // takes no further requests
  /// What follows the last reply of a connection that drains.
  enum class Farewell {
    kStop,           // the node stops
    kClose,          // the client was refused without a response, or is to connect elsewhere
    kWaitForClient,  // the client was refused, and has to read why
    kWaiting,        // the last reply is written
  };
  Farewell farewell_ = Farewell::kStop;
  std::string close_reason_;  // see Reply::is_last
  bool closed_ = false;
};

}  // namespace millrace::node
