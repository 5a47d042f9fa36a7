#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "inspect/record_filter.h"

namespace millrace::node {

/// The millrace.version that a node has to support to get a ScanRequest.
inline constexpr std::int16_t kScansVersion = 5;
/// So that a cursor fits into an HTTP request.
inline constexpr std::size_t kScannedPartitionsMax = 1'000;
inline constexpr std::size_t kPageRecordsMax = 500;
inline constexpr std::size_t kPageBytesMax = 2 << 20;
/// Of a key, a value, or all headers of a record: more is neither shown nor searched.
inline constexpr std::size_t kShownFieldBytesMax = 1 << 20;
/// A leader waits this long for its shards, including the time in its queue.
inline constexpr std::chrono::seconds kScanTimeout{5};
/// The client id for quotas.
inline constexpr const char* kConsoleClientId = "millrace-console";

struct ScanPosition {
  PartitionIndex partition;
  /// A forward scan continues at this offset, and a backward scan below it. kNoOffset: the scan has
  /// not begun in this partition.
  Offset offset = kNoOffset;
  /// These two are set only in a response, and only if the partition is available.
  Offset log_start = kNoOffset;
  Offset stable_end = kNoOffset;

  friend bool operator==(const ScanPosition&, const ScanPosition&) = default;
};

/// The whole state of a scan between two requests. The client keeps it.
struct ScanCursor {
  TopicId topic_id;
  bool is_backward = false;
  /// Where a forward scan begins; at the log start without a time. A backward scan begins at the
  /// last stable offset.
  TimestampMs since = kNoTimestamp;
  std::vector<ScanPosition> positions{};  // in the order of their next turns

  friend bool operator==(const ScanCursor&, const ScanCursor&) = default;
};

/// Requests the next page of a topic's committed records.
struct ScanRequest {
  std::string principal;
  std::string host;
  std::string topic;
  ScanCursor cursor;
  inspect::RecordFilter::Options filter{};
  std::size_t limit = 50;
  std::size_t field_bytes_max = kShownFieldBytesMax;
};

/// A record's place in a page.
struct RecordPlace {
  /// Grows with the timestamp in a forward scan, and against it in a backward scan. It never falls
  /// within a partition, so offsets keep their order whatever the timestamps are.
  std::int64_t rank = 0;
  PartitionIndex partition;
  Offset offset;

  friend bool operator==(const RecordPlace&, const RecordPlace&) = default;
};

struct FoundRecord {
  RecordPlace place;
  std::string json;  // an item of the API's response

  [[nodiscard]] std::size_t bytes() const { return json.size(); }
  friend bool operator==(const FoundRecord&, const FoundRecord&) = default;
};

struct ScanProblem {
  PartitionIndex partition;
  std::string reason;
  bool is_retriable = false;  // the cursor has skipped nothing because of it

  friend bool operator==(const ScanProblem&, const ScanProblem&) = default;
};

/// The limit that has ended a scan early. The numbers are part of the format.
enum class ScanStop : std::uint8_t { kNone = 0, kBytes = 1, kTime = 2, kQuota = 3 };

struct ScanResponse {
  std::vector<FoundRecord> records{};
  std::vector<ScanPosition> positions{};  // one for each of the request
  std::vector<ScanProblem> problems{};
  bool is_page_full = false;
  ScanStop stop = ScanStop::kNone;
  std::int64_t scanned_bytes = 0;        // as stored
  std::int64_t uncommitted_offsets = 0;  // from the last stable offsets to the high watermarks
  std::chrono::milliseconds retry_after{0};

  friend bool operator==(const ScanResponse&, const ScanResponse&) = default;
};

}  // namespace millrace::node
