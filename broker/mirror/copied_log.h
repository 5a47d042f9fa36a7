#pragma once

#include <functional>
#include <optional>
#include <span>

#include "broker/mirror/mirror_context.h"
#include "proto/kafka/records/batch_run.h"

namespace millrace::broker {

/// A mirror's access to the log of a partition that this shard leads in one leader epoch. It finds
/// the position from which to copy, appends the copies, and advances the log start offset. Owned by
/// a PartitionCopy.
///
/// Invariant: while is_open(), end() is the log end offset that the log has once it has handled all
/// requests. After a failed append the object is closed, and opens itself again from the log.
class CopiedLog {
 public:
  /// Receives the number of bytes of an append when it is committed, or its error.
  using OnAppended = std::function<void(const Result<std::size_t>&)>;

  CopiedLog(MirrorContext& context, TopicPartitionId id, LeaderEpoch epoch)
      : context_(context), id_(id), epoch_(epoch) {}
  ~CopiedLog() { context_.uncommitted_bytes -= uncommitted_bytes_ - stuck_bytes_; }
  CopiedLog(const CopiedLog&) = delete;
  CopiedLog& operator=(const CopiedLog&) = delete;

  /// Returns null unless the replica has a usable log and leads in this object's epoch.
  [[nodiscard]] const LocalReplica* replica() const;

  /// Starts to read the last batch if the object is closed and all records are committed.
  void maybe_open();
  [[nodiscard]] bool is_open() const { return end_.has_value(); }
  /// Why the last batch could not be read, if it could not.
  [[nodiscard]] const std::optional<Error>& read_error() const { return read_error_; }
  /// Requires: is_open().
  [[nodiscard]] Offset end() const { return end_.value_or(kNoOffset); }
  /// The last batch that has records, unless the log has none near its end.
  [[nodiscard]] const std::optional<kafka::BatchHeader>& last_batch() const { return last_batch_; }
  /// The source no longer has that batch.
  void forget_last_batch() { last_batch_.reset(); }
  [[nodiscard]] bool has_room() const;
  /// Whether the object is open and everything that it has appended is committed.
  [[nodiscard]] bool is_committed() const;

  /// Appends `batches`, and empty batches for all other offsets below `end`. After an error
  /// `done` is not called. Requires: is_open(), and what build_copies() requires.
  Status append(std::span<const kafka::BatchView> batches, Offset end, OnAppended done);
  /// Below min.insync.replicas nothing is committed. The appends that wait then stop counting
  /// towards the shard's limit, so that they do not stop the other partitions.
  void maybe_release_stuck_bytes();
  /// Appends an abort marker for each open transaction. Returns false if none is open. Requires:
  /// is_committed().
  bool abort_open_transactions();
  /// Moves the log start offset towards `offset`, as far as the log is committed.
  void advance_start(Offset offset);

 private:
  [[nodiscard]] bool awaits_uploads() const;
  void read_batch_at(Offset offset, int batches_left);
  void on_read(const PartitionFetchResult& read, Offset offset, int batches_left);

  MirrorContext& context_;
  const TopicPartitionId id_;
  const LeaderEpoch epoch_;
  InternalRequests requests_{context_};
  std::optional<Offset> end_;
  std::optional<kafka::BatchHeader> last_batch_;
  std::optional<Error> read_error_;
  std::uint64_t uncommitted_bytes_ = 0;
  std::uint64_t stuck_bytes_ = 0;  // the oldest of those; the shard does not count them
  bool is_reading_ = false;
  bool is_advancing_start_ = false;
};

}  // namespace millrace::broker
