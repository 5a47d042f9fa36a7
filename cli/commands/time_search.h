#pragma once

#include <algorithm>
#include <set>

#include "cli/commands/record_times.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::cli {

inline constexpr std::size_t kUnpackedBatchBytesMax = 256 << 20;
inline constexpr std::int32_t kFirstFetchBytes = 4 << 10;  // of one partition
inline constexpr std::int32_t kTimesResponseBytesMax = 4 << 20;

/// Finds, in one partition, the timestamp of the first record at or after each wanted offset. The
/// caller fetches `fetch_bytes` from fetch_offset() and passes the response to read(), until
/// `wanted` is empty.
struct TimeSearch {
  GroupPartition id;
  TopicId topic_id;
  std::set<Offset> wanted;
  Offset searched_end{0};
  std::int32_t fetch_bytes = kFirstFetchBytes;
  std::size_t unpacked_bytes_max = kUnpackedBatchBytesMax;  // a larger batch ends the search

  [[nodiscard]] Offset fetch_offset() const { return std::max(searched_end, *wanted.begin()); }

  /// The first partition of a fetch gets a whole batch of any size, so every fetch makes progress.
  void read(const kafka::FetchResponse::PartitionData& fetched, bool is_first, RecordTimes& times);
  void read_batch(const kafka::BatchHeader& header, ByteView batch, RecordTimes& times);
};

}  // namespace millrace::cli
