#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/coordination/coordinator.h"
#include "broker/coordination/in_flight_requests.h"
#include "broker/partition/messages.h"
#include "broker/shard_context.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// Connects a Coordinator to its partition of an internal topic, for one leader epoch of this node.
/// This class loads the coordinator from the log and appends the coordinator's records, with the
/// same messages that the Fetch and Produce handlers use. Owned by the CoordinatorRuntime.
///
/// To load the coordinator, this class requests the high watermark, which a new leader returns once
/// all records of earlier leaders are committed, and reads the log up to that offset.
///
/// Invariants:
///  1. A coordinator receives no response to a request of an earlier coordinator.
///  2. An append has no timeout: it waits until its outcome is known or the leader epoch ends.
class CoordinatorLog {
 public:
  using Factory = std::function<std::unique_ptr<Coordinator>(CoordinatorLog&)>;

  /// Creates the coordinator and starts loading it. The references and `topic` outlive this object.
  CoordinatorLog(ShardContext& shard, InFlightRequests& in_flight, const Factory& factory,
                 std::string_view topic, const TopicPartitionId& id, LeaderEpoch epoch);
  ~CoordinatorLog() { in_flight_.cancel(id_); }
  CoordinatorLog(const CoordinatorLog&) = delete;
  CoordinatorLog& operator=(const CoordinatorLog&) = delete;

  [[nodiscard]] const TopicPartitionId& id() const { return id_; }
  [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }

  // For the coordinator.

  /// Replays the log, starting where the coordinator's snapshot ends. A coordinator without a
  /// snapshot passes StoredEnd(). If the snapshot does not match the log, this call replaces the
  /// coordinator with a new one.
  void load_from(const StoredEnd& snapshot_end);
  /// Requires: the coordinator is loaded.
  void append(const CoordinatorAppend& append);
  /// Returns the reply address to put into a request that the coordinator sends to a shard.
  /// `callback` receives the response, unless the coordinator has been destroyed by then.
  template <class Response, class Callback>
  ReplyAddress expect(Callback callback) {
    return {shard_.index, in_flight_.add<Response>(id_, std::move(callback))};
  }
  /// Logs a warning about this partition for the operator.
  void warn(std::string message, std::string reason);

  // For the runtime.

  [[nodiscard]] Coordinator& coordinator() const { return *coordinator_; }
  [[nodiscard]] bool is_loaded() const { return is_loaded_; }
  /// Returns the error for requests to the coordinator, or kNone if it can serve them.
  [[nodiscard]] kafka::KafkaError check_available() const;
  /// Restarts loading if the last attempt failed and the retry backoff has passed.
  void on_tick();

 private:
  void request_high_watermark();
  void on_high_watermark(const OffsetLookupResponse& response);
  void reset_coordinator(Offset load_from);
  void continue_loading();
  void on_fetched(const PartitionFetchResult& fetched);
  void retry_later(const Error& error);

  ShardContext& shard_;
  InFlightRequests& in_flight_;
  const Factory& factory_;
  const std::string_view topic_;
  const TopicPartitionId id_;
  const LeaderEpoch epoch_;
  bool is_loaded_ = false;
  bool is_unreadable_ = false;  // the last attempt to load met corruption or a disk error
  Offset load_end_;             // the high watermark when loading began
  StoredEnd replayed_;          // the coordinator has replayed the log up to here
  bool is_snapshot_unverified_ =
      false;              // no fetch has confirmed yet that the snapshot matches the log
  Offset purged_end_{0};  // see must_read_from_start()
  std::optional<MonotonicTime> retry_at_;
  std::unique_ptr<Coordinator> coordinator_;
  /// The previous coordinator. Kept alive until the next tick, because load_from() may replace the
  /// very coordinator that is calling it.
  std::unique_ptr<Coordinator> replaced_;
};

}  // namespace millrace::broker
