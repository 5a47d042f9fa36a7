#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/record_check.h"

namespace millrace::broker {

/// Queues the produced batches whose records have to be validated or recompressed on the I/O pool
/// before they are appended. Later batches from the same connection wait behind them, so that no
/// batch overtakes another. One batch per shard is validated at a time, and connections take turns.
/// Queued batches count towards millrace.inflight.bytes. The batches of a closed connection are
/// still appended, since a producer with acks=0 does not wait. Owned by the HandlerContext.
class RecordCheckQueue {
 public:
  struct Append {
    AppendRequest ask;
    std::optional<RecordCheckJob> check;
  };
  /// The result of one check: the response if the batch is invalid, and the appends that may
  /// proceed.
  struct Released {
    std::optional<AppendResponse> refusal;
    std::vector<AppendRequest> appends;  // in the order of their arrival
  };

  /// No job starts while the rewritten batches that are not yet stored take `recompression_bytes`.
  explicit RecordCheckQueue(std::uint64_t recompression_bytes)
      : recompression_memory_(std::make_shared<MemoryBudget>(recompression_bytes)) {}

  [[nodiscard]] const MemoryBudget& recompression_memory() const { return *recompression_memory_; }
  [[nodiscard]] bool holds(ConnectionId connection) const { return appends_.contains(connection); }
  /// Queues an append behind the earlier appends of its connection. Requires: `append.check` is
  /// set, or holds(connection) is true.
  void add(ConnectionId connection, Append append);
  /// Returns the check to run now, if any. The caller then has to call on_checked().
  std::optional<RecordCheckJob> take_next();
  Released on_checked(RecordsChecked checked);

 private:
  const std::shared_ptr<MemoryBudget> recompression_memory_;
  std::map<ConnectionId, std::deque<Append>> appends_;  // each queue's head has a check
  std::deque<ConnectionId> turns_;                      // the front connection is checked first
  bool is_running_ = false;
};

}  // namespace millrace::broker
