#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>

#include "base/clock.h"
#include "storage/write_op.h"

namespace millrace::node {

/// Lets small appends wait for each other while the node is short of CPU or of disk operations.
/// Appends that are written together share a commit round, replication frames, acknowledgements and
/// Fetch responses (docs/decisions/0053-a-busy-node-gathers-appends.md). A node with room never
/// waits, and neither does a lone producer.
///
/// Owner: a WriterThread, in its turns. Has no clock of its own.
class AppendGatherer {
 public:
  static constexpr Duration kSampleInterval = std::chrono::milliseconds(200);
  /// An idle writer takes no samples. After so long, the last one says nothing about the load.
  static constexpr Duration kSampleAgeMax = 5 * kSampleInterval;
  /// The interval doubles at each sample above the first utilization, and shrinks by kIntervalMin
  /// at each sample below the second.
  static constexpr double kShortAbove = 0.85;
  static constexpr double kRoomBelow = 0.7;
  static constexpr Duration kIntervalMin = std::chrono::milliseconds(1);
  static constexpr Duration kIntervalMax = std::chrono::milliseconds(8);
  /// A larger batch, or so many bytes together, end the wait.
  static constexpr std::size_t kBatchBytesMax = 8 << 10;
  static constexpr std::size_t kGatheredBytesMax = 256 << 10;
  /// After so many turns with a single append, the producer counts as alone.
  static constexpr int kLoneTurns = 8;

  /// Returns the bytes of the operations, or kGatheredBytesMax if one of them must not wait.
  [[nodiscard]] static std::size_t weight_of(std::span<const storage::WriteOp> ops);

  /// `utilization` is that of the scarcer resource, since the last sample.
  void on_sample(double utilization, MonotonicTime now);
  [[nodiscard]] bool wants_sample(MonotonicTime now) const {
    return now >= sampled_at_ + kSampleInterval;
  }
  /// A turn has begun to write `ops`.
  void on_write(std::span<const storage::WriteOp> ops, MonotonicTime now);

  [[nodiscard]] Duration interval() const { return interval_; }
  /// The time before which no turn should write small appends, if there is one.
  [[nodiscard]] std::optional<MonotonicTime> gathers_until() const { return gathers_until_; }

 private:
  MonotonicTime sampled_at_;
  Duration interval_{0};
  int single_append_turns_ = kLoneTurns;  // in a row
  std::optional<MonotonicTime> gathers_until_;
};

}  // namespace millrace::node
