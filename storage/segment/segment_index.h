#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "storage/write_op.h"

namespace millrace::storage {

inline constexpr std::size_t kOffsetEntryBytes = 8;
inline constexpr std::size_t kTimeEntryBytes = 12;
/// The saved offset entries that a tail keeps, for readers that are nearly at the end.
inline constexpr std::uint8_t kTailEntries = 2;

/// What is known about the inside of one segment: sparse offset and time index in Kafka's formats
/// (`.index`, `.timeindex`), and the sum of every batch. The active segment's grows in memory and
/// reaches the disk when the segment is sealed or checkpointed; a sealed segment's is read when it
/// is needed. Invariant: positions, offsets and timestamps strictly grow within each list.
///
/// A *tail* is an index whose first entries are only in the files. It begins with an offset entry,
/// and has all checksums from that batch on.
class SegmentIndex {
 public:
  struct OffsetEntry {
    std::uint32_t relative_offset;  // of the last record of the batch at `position`
    std::uint32_t position;
    friend bool operator==(const OffsetEntry&, const OffsetEntry&) = default;
  };
  struct TimeEntry {
    TimestampMs timestamp;          // the largest up to and with this batch
    std::uint32_t relative_offset;  // last offset of the batch that has it
    friend bool operator==(const TimeEntry&, const TimeEntry&) = default;
  };

  struct EntryCounts {
    std::size_t offsets = 0;
    std::size_t times = 0;
    std::size_t sums = 0;
  };

  /// Ignored unless both values grow.
  void add_offset(OffsetEntry entry);
  void add_time(TimeEntry entry);
  void add_sum(SumEntry entry);

  /// Where to start looking for `relative_offset`: the position of a batch at or before it.
  [[nodiscard]] std::uint64_t floor_position(std::uint32_t relative_offset) const;
  /// Where a reader begins that wants `relative_offset` and what follows: as floor_position(), but
  /// behind the batch there when that one is known to end before. What follows a batch with an
  /// entry is found without reading that batch. Sums that are missing and entries that are wrong
  /// mislead: the header there tells.
  [[nodiscard]] std::uint64_t read_position(std::uint32_t relative_offset) const;
  /// The batch that holds `relative_offset` begins in there, both ends included. `first` is far
  /// enough back for one wrong entry: a flipped bit in an `.index` is noticed by nothing else.
  struct Range {
    std::uint64_t first;  // a batch begins there
    std::uint64_t last;
  };
  [[nodiscard]] Range range_around(std::uint32_t relative_offset,
                                   std::uint64_t segment_bytes) const;
  /// The largest position of a batch at or below `position`, 0 if there is none.
  [[nodiscard]] std::uint64_t batch_at_or_before(std::uint64_t position) const;
  /// Where to start looking for the first record with at least `timestamp`: relative offset of the
  /// last entry with a smaller one, nothing if there is none. Every record up to it is older.
  [[nodiscard]] std::optional<std::uint32_t> floor_offset_by_time(TimestampMs timestamp) const;

  /// The relative offset of the entry at `position`; 0 when there is none.
  [[nodiscard]] std::uint32_t relative_offset_at(std::uint64_t position) const;
  /// The largest position of an entry at or below `position`, 0 if there is none.
  [[nodiscard]] std::uint64_t entry_at_or_before(std::uint64_t position) const;
  /// Whether every offset entry names a batch that has a sum.
  [[nodiscard]] bool agrees() const;
  /// The sums of batches in [from, to) alone: what one read needs, as a value of its own.
  [[nodiscard]] SegmentIndex sums_between(std::uint64_t from, std::uint64_t to) const;

  /// Drops everything about bytes at or after `position` and offsets at or after `relative_offset`.
  void cut(std::uint32_t relative_offset, std::uint64_t position);

  /// Returns the tail that remains if the files cover the batches below `saved_bytes`.
  [[nodiscard]] SegmentIndex tail(std::uint64_t saved_bytes) const;
  /// Returns the whole index, with the missing entries from `saved`. Requires: is_tail().
  [[nodiscard]] SegmentIndex with_head(SegmentIndex saved) const;
  /// Declares that the files have so many entries before these.
  void set_head(const EntryCounts& head) { head_ = head; }
  [[nodiscard]] bool is_tail() const { return head_.sums > 0; }
  /// Reads from a lower relative offset need the files.
  [[nodiscard]] std::uint32_t first_covered_offset() const {
    return is_tail() ? offsets_.front().relative_offset : 0;
  }
  /// Includes the entries that are only in the files.
  [[nodiscard]] EntryCounts counts() const {
    return {head_.offsets + offsets_.size(), head_.times + times_.size(),
            head_.sums + sums_.size()};
  }

  [[nodiscard]] const std::vector<OffsetEntry>& offsets() const { return offsets_; }
  [[nodiscard]] const std::vector<TimeEntry>& times() const { return times_; }
  [[nodiscard]] const std::vector<SumEntry>& sums() const { return sums_; }

  /// The memory that it holds.
  [[nodiscard]] std::uint64_t bytes() const {
    return offsets_.capacity() * sizeof(OffsetEntry) + times_.capacity() * sizeof(TimeEntry) +
           sums_.capacity() * sizeof(SumEntry);
  }

  [[nodiscard]] std::vector<std::uint8_t> encode_offsets() const;
  [[nodiscard]] std::vector<std::uint8_t> encode_times() const;

  /// Reads what the three files hold. Entries after the first that does not grow, or that points
  /// past `segment_bytes`, are ignored: the index can always be built again from the segment.
  static SegmentIndex decode(ByteView offsets, ByteView times, ByteView sums,
                             std::uint64_t segment_bytes);

 private:
  [[nodiscard]] std::vector<OffsetEntry>::const_iterator entry_above(
      std::uint32_t relative_offset) const;
  [[nodiscard]] std::vector<SumEntry>::const_iterator sum_above(std::uint64_t position) const;

  std::vector<OffsetEntry> offsets_;
  std::vector<TimeEntry> times_;
  std::vector<SumEntry> sums_;
  EntryCounts head_;
};

}  // namespace millrace::storage
