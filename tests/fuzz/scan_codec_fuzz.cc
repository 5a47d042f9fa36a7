// Fuzzes the console's scans: the requests and responses between nodes, and the cursor that a
// client sends. What is accepted is within the limits, and survives being written and read again.

#include <cstdint>
#include <set>

#include "base/check.h"
#include "node/console/records/scan_codec.h"
#include "node/console/records/scan_query.h"

using namespace millrace;
using namespace millrace::node;

namespace {

constexpr std::size_t kPartitions = 4;

void check_request(const std::string& bytes) {
  const auto request = decode_scan_request(as_bytes(bytes));
  if (!request) return;
  CHECK(request->limit >= 1 && request->limit <= kPageRecordsMax);
  CHECK(request->field_bytes_max <= kShownFieldBytesMax);
  CHECK(request->cursor.positions.size() <= kScannedPartitionsMax);
  for (const ScanPosition& position : request->cursor.positions)
    CHECK(position.partition.value() >= 0 && position.offset >= kNoOffset);
  const auto fields = [](const ScanRequest& of) {
    return std::tie(of.principal, of.host, of.topic, of.cursor, of.filter.key, of.filter.pattern,
                    of.limit, of.field_bytes_max);
  };
  const ScanRequest again = decode_scan_request(encode_scan_request(*request).view()).value();
  CHECK(fields(again) == fields(*request));
}

void check_response(const std::string& bytes) {
  if (const auto response = decode_scan_response(as_bytes(bytes)))
    CHECK(decode_scan_response(encode_scan_response(*response).view()).value() == *response);
}

Result<ScanRequest> parse_parameter(const std::string& name, const std::string& value) {
  return parse_scan_query({{"topic", "t"}, {name, value}}, TopicId(), kPartitions);
}

void check_parameter(const std::string& name, const std::string& value) {
  const auto request = parse_parameter(name, value);
  if (!request) return;
  const ScanCursor& cursor = request->cursor;
  std::set<std::size_t> partitions;
  for (const ScanPosition& position : cursor.positions)
    CHECK(partitions.insert(static_cast<std::size_t>(position.partition.value())).second);
  CHECK(!partitions.empty() && *partitions.rbegin() < kPartitions);
  CHECK(decode_scan_request(encode_scan_request(*request).view()).value().cursor == cursor);
  if (name != "partition")
    CHECK(parse_parameter("cursor", cursor_text(cursor)).value().cursor == cursor);
}

/// Returns the input, the valid bytes followed by it, and the valid bytes with one of them changed
/// by each pair of input bytes.
std::vector<std::string> variants(std::string_view valid, ByteView input) {
  std::string changed(valid);
  for (std::size_t i = 0; i + 1 < input.size(); i += 2)
    changed[input[i] * changed.size() / 256] = static_cast<char>(input[i + 1]);
  return {std::string(as_text(input)), std::string(valid).append(as_text(input)), changed};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView input(data, size);
  const PartitionIndex partition(2);
  const ScanCursor cursor{TopicId(),
                          true,
                          TimestampMs(1000),
                          {{partition, Offset(70), Offset(1), Offset(300)}, {PartitionIndex(0)}}};
  static const SharedBytes request =
      encode_scan_request({"User:ann", "::1", "t", cursor, {.key = "k", .pattern = "a+"}});
  static const SharedBytes response = encode_scan_response({{{{5, partition, Offset(70)}, "{}"}},
                                                            cursor.positions,
                                                            {{partition, "offline", true}},
                                                            true,
                                                            ScanStop::kQuota});
  for (const auto& bytes : variants(as_text(request.view()), input)) check_request(bytes);
  for (const auto& bytes : variants(as_text(response.view()), input)) check_response(bytes);
  for (const auto& text : variants(cursor_text(cursor), input)) check_parameter("cursor", text);
  for (const char* name : {"partition", "from", "offset", "time", "limit", "max_bytes"})
    check_parameter(name, std::string(as_text(input)));
  return 0;
}
