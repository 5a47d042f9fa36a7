#include "node/console/records/scan_query.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace millrace::node {

namespace {

using ScanQuery = std::map<std::string, std::string>;

constexpr std::array<std::string_view, 10> kScanParameters{
    "topic", "partition", "from", "offset", "time", "cursor", "key", "grep", "limit", "max_bytes"};
constexpr std::int64_t kShownFieldBytesMin = 16;

Result<std::int64_t> number_within(const std::string& name, const std::string& text,
                                   std::int64_t min, std::int64_t max) {
  std::int64_t number = 0;
  if (absl::SimpleAtoi(text, &number) && min <= number && number <= max) return number;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} has to be a number from {} to {}, not '{}'", name, min, max, text));
}

Result<std::int64_t> number_or(const ScanQuery& query, const std::string& name, std::int64_t min,
                               std::int64_t max, std::int64_t fallback) {
  if (!query.contains(name)) return fallback;
  return number_within(name, query.at(name), min, max);
}

Result<std::set<PartitionIndex>> chosen_partitions(const ScanQuery& query, std::int64_t count) {
  std::int64_t first = 0;
  std::int64_t last = count - 1;
  if (query.contains("partition")) {
    const std::string& text = query.at("partition");
    const std::size_t dash = text.find('-', 1);
    ASSIGN_OR_RETURN(first, number_within("the partition", text.substr(0, dash), 0, last));
    ASSIGN_OR_RETURN(
        last, number_within("the last partition",
                            dash == std::string::npos ? text : text.substr(dash + 1), first, last));
  }
  if (std::cmp_greater_equal(last - first, kScannedPartitionsMax)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the console reads at most {} partitions at a time; choose a partition "
                            "or a range, such as 0-{}",
                            kScannedPartitionsMax, kScannedPartitionsMax - 1));
  }
  std::set<PartitionIndex> partitions;
  for (std::int64_t i = first; i <= last; ++i) partitions.emplace(static_cast<std::int32_t>(i));
  return partitions;
}

/// Partitions that were added since the cursor was made begin at offset 0.
Result<ScanCursor> parse_cursor(const std::string& text, TopicId topic_id,
                                std::set<PartitionIndex> partitions) {
  const auto invalid = [] {
    return fail(ErrorCode::kInvalidArgument,
                "the cursor is invalid; pass it unchanged, with the same partitions");
  };
  const std::vector<std::string> words = absl::StrSplit(text, '.');
  if (words.size() < 3 || words.size() % 2 == 0 || (words[0] != "b" && words[0] != "f"))
    return invalid();
  if (words[1] != topic_id.to_string())
    return fail(
        ErrorCode::kInvalidArgument,
        "the cursor belongs to another topic, or to a deleted one of this name; start again");
  const auto since = number_within("", words[2], -1, INT64_MAX);
  if (!since) return invalid();
  ScanCursor cursor{topic_id, words[0] == "b", TimestampMs(*since)};
  for (std::size_t i = 3; i < words.size(); i += 2) {
    const PartitionIndex partition(
        static_cast<std::int32_t>(number_within("", words[i], 0, INT32_MAX).value_or(-1)));
    const auto offset = number_within("", words[i + 1], -1, INT64_MAX);
    if (!offset || partitions.erase(partition) == 0) return invalid();
    cursor.positions.push_back({partition, Offset(*offset)});
  }
  for (const PartitionIndex added : partitions) cursor.positions.push_back({added, Offset(0)});
  return cursor;
}

Result<ScanCursor> cursor_of(const ScanQuery& query, TopicId topic_id,
                             const std::set<PartitionIndex>& partitions) {
  const std::size_t starts =
      query.count("from") + query.count("offset") + query.count("time") + query.count("cursor");
  if (starts > 1)
    return fail(ErrorCode::kInvalidArgument, "give only one of from, offset, time and cursor");
  if (query.contains("cursor")) return parse_cursor(query.at("cursor"), topic_id, partitions);
  const std::string from = query.contains("from") ? query.at("from")
                           : starts == 0          ? "newest"
                                                  : "oldest";
  if (from != "newest" && from != "oldest")
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("from has to be newest or oldest, not '{}'", from));
  ASSIGN_OR_RETURN(const auto offset, number_or(query, "offset", 0, INT64_MAX, kNoOffset.value()));
  ASSIGN_OR_RETURN(const auto time, number_or(query, "time", 0, INT64_MAX, kNoTimestamp.value()));
  ScanCursor cursor{topic_id, from == "newest", TimestampMs(time)};
  for (const PartitionIndex partition : partitions)
    cursor.positions.push_back({partition, Offset(offset)});
  return cursor;
}

}  // namespace

std::string cursor_text(const ScanCursor& cursor) {
  std::string text = fmt::format("{}.{}.{}", cursor.is_backward ? 'b' : 'f',
                                 cursor.topic_id.to_string(), cursor.since.value());
  for (const ScanPosition& position : cursor.positions)
    text += fmt::format(".{}.{}", position.partition.value(), position.offset.value());
  return text;
}

Result<ScanRequest> parse_scan_query(const ScanQuery& query, TopicId topic_id,
                                     std::size_t partition_count) {
  for (const auto& [name, value] : query) {
    if (std::ranges::count(kScanParameters, name) > 0) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("there is no parameter '{}'; this path has {}", name,
                            fmt::join(kScanParameters, ", ")));
  }
  ScanRequest request;
  request.topic = query.at("topic");
  ASSIGN_OR_RETURN(const auto partitions,
                   chosen_partitions(query, static_cast<std::int64_t>(partition_count)));
  ASSIGN_OR_RETURN(request.cursor, cursor_of(query, topic_id, partitions));
  ASSIGN_OR_RETURN(const auto limit, number_or(query, "limit", 1, kPageRecordsMax,
                                               static_cast<std::int64_t>(request.limit)));
  ASSIGN_OR_RETURN(const auto bytes, number_or(query, "max_bytes", kShownFieldBytesMin,
                                               kShownFieldBytesMax, kShownFieldBytesMax));
  request.limit = static_cast<std::size_t>(limit);
  request.field_bytes_max = static_cast<std::size_t>(bytes);
  if (query.contains("key")) request.filter.key = query.at("key");
  if (query.contains("grep")) request.filter.pattern = query.at("grep");
  RETURN_IF_ERROR(inspect::RecordFilter::create(request.filter));
  return request;
}

}  // namespace millrace::node
