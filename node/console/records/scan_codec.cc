#include "node/console/records/scan_codec.h"

#include <algorithm>

#include "proto/console_records.pb.h"

namespace millrace::node {

namespace {

/// To a release without scans, this begins a request for a report of the unknown kind 100.
constexpr std::string_view kScanRequestMark("\x00\x08\x64", 3);

template <class Message>
void write_positions(const std::vector<ScanPosition>& positions, Message& message) {
  for (const ScanPosition& from : positions) {
    scan_wire::Position& to = *message.add_positions();
    to.set_partition(from.partition.value());
    to.set_offset(from.offset.value());
    to.set_log_start(from.log_start.value());
    to.set_stable_end(from.stable_end.value());
  }
}

template <class Message>
Result<std::vector<ScanPosition>> read_positions(const Message& message) {
  std::vector<ScanPosition> positions;
  for (const scan_wire::Position& from : message.positions()) {
    if (positions.size() == kScannedPartitionsMax || from.partition() < 0 ||
        std::min({from.offset(), from.log_start(), from.stable_end()}) < kNoOffset.value())
      return fail(ErrorCode::kMalformed, "the positions of a scan are invalid");
    positions.push_back({PartitionIndex(from.partition()), Offset(from.offset()),
                         Offset(from.log_start()), Offset(from.stable_end())});
  }
  return positions;
}

}  // namespace

bool is_scan_request(ByteView bytes) {
  return as_text(bytes).starts_with(kScanRequestMark);
}

SharedBytes encode_scan_request(const ScanRequest& request) {
  scan_wire::Request message;
  message.set_principal(request.principal);
  message.set_host(request.host);
  message.set_topic(request.topic);
  message.set_topic_id(request.cursor.topic_id.to_string());
  message.set_is_backward(request.cursor.is_backward);
  message.set_since(request.cursor.since.value());
  write_positions(request.cursor.positions, message);
  if (request.filter.key) message.set_key(*request.filter.key);
  if (request.filter.pattern) message.set_pattern(*request.filter.pattern);
  message.set_limit(request.limit);
  message.set_field_bytes_max(request.field_bytes_max);
  return SharedBytes::copy_of(
      as_bytes(std::string(kScanRequestMark) + message.SerializeAsString()));
}

Result<ScanRequest> decode_scan_request(ByteView bytes) {
  scan_wire::Request message;
  if (!is_scan_request(bytes) ||
      !message.ParseFromArray(bytes.data() + 1, static_cast<int>(bytes.size() - 1)))
    return fail(ErrorCode::kMalformed, "the request for records cannot be parsed");
  const Result<Uuid> id = Uuid::parse(message.topic_id());
  if (!id || message.limit() == 0 || message.limit() > kPageRecordsMax ||
      message.field_bytes_max() > kShownFieldBytesMax || message.since() < kNoTimestamp.value())
    return fail(ErrorCode::kMalformed, "the request for records has an invalid field");
  ScanRequest request{message.principal(),
                      message.host(),
                      message.topic(),
                      {TopicId(*id), message.is_backward(), TimestampMs(message.since())},
                      {},
                      message.limit(),
                      message.field_bytes_max()};
  ASSIGN_OR_RETURN(request.cursor.positions, read_positions(message));
  if (message.has_key()) request.filter.key = message.key();
  if (message.has_pattern()) request.filter.pattern = message.pattern();
  return request;
}

SharedBytes encode_scan_response(const ScanResponse& response) {
  scan_wire::Response message;
  for (const FoundRecord& from : response.records) {
    scan_wire::Record& to = *message.add_records();
    to.set_rank(from.place.rank);
    to.set_partition(from.place.partition.value());
    to.set_offset(from.place.offset.value());
    to.set_json(from.json);
  }
  write_positions(response.positions, message);
  for (const ScanProblem& from : response.problems) {
    scan_wire::Problem& to = *message.add_problems();
    to.set_partition(from.partition.value());
    to.set_reason(from.reason);
    to.set_is_retriable(from.is_retriable);
  }
  message.set_is_page_full(response.is_page_full);
  message.set_stop(static_cast<std::uint32_t>(response.stop));
  message.set_scanned_bytes(response.scanned_bytes);
  message.set_uncommitted_offsets(response.uncommitted_offsets);
  message.set_retry_after_ms(response.retry_after.count());
  return SharedBytes::copy_of(as_bytes(message.SerializeAsString()));
}

Result<ScanResponse> decode_scan_response(ByteView bytes) {
  scan_wire::Response message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return fail(ErrorCode::kMalformed, "its response cannot be parsed");
  const bool is_known_stop = message.stop() <= static_cast<std::uint32_t>(ScanStop::kQuota);
  ScanResponse response{
      .is_page_full = message.is_page_full(),
      .stop = is_known_stop ? static_cast<ScanStop>(message.stop()) : ScanStop::kTime,
      .scanned_bytes = message.scanned_bytes(),
      .uncommitted_offsets = message.uncommitted_offsets(),
      .retry_after = std::chrono::milliseconds(message.retry_after_ms())};
  ASSIGN_OR_RETURN(response.positions, read_positions(message));
  for (const scan_wire::Record& from : message.records())
    response.records.push_back(
        {{from.rank(), PartitionIndex(from.partition()), Offset(from.offset())}, from.json()});
  for (const scan_wire::Problem& from : message.problems())
    response.problems.push_back(
        {PartitionIndex(from.partition()), from.reason(), from.is_retriable()});
  return response;
}

}  // namespace millrace::node
