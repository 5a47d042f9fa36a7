#include "cli/records/record_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <thread>

#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

constexpr std::size_t kReadBatchBytes = 32 << 10;
// How long a node delays an empty fetch response.
constexpr const char* kQuickFetchWaitMs = "10";
// Lets librdkafka refresh its metadata.
constexpr std::chrono::milliseconds kNewLeaderPause{100};

bool is_leader_changing(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION ||
         error == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE ||
         error == RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE;
}

std::optional<std::string> bytes_or_null(const void* data, std::size_t size) {
  if (data == nullptr) return std::nullopt;
  return std::string(static_cast<const char*>(data), size);
}

std::vector<RecordHeader> headers_of(const rd_kafka_message_t& message) {
  std::vector<RecordHeader> headers;
  rd_kafka_headers_t* raw = nullptr;
  if (rd_kafka_message_headers(&message, &raw) != RD_KAFKA_RESP_ERR_NO_ERROR) return headers;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0;
       rd_kafka_header_get_all(raw, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i) {
    headers.emplace_back(name, bytes_or_null(value, size));
  }
  return headers;
}

/// librdkafka refuses over 100,000 headers, and returns a name only up to a zero byte. Its lookup
/// by name compares whole names, so it then finds fewer headers than `headers` has.
bool are_whole(const std::vector<RecordHeader>& headers, const rd_kafka_message_t& message) {
  rd_kafka_headers_t* raw = nullptr;
  if (const auto error = rd_kafka_message_headers(&message, &raw))
    return error == RD_KAFKA_RESP_ERR__NOENT;
  std::map<std::string_view, std::size_t> counts;
  for (const RecordHeader& header : headers) ++counts[header.first];
  return std::ranges::all_of(counts, [&](const auto& each) {
    const void* value = nullptr;
    std::size_t size = 0;
    return rd_kafka_header_get(raw, each.second - 1, std::string(each.first).c_str(), &value,
                               &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
  });
}

}  // namespace

void RecordSource::fill_record(const std::string& topic, const rd_kafka_message_t& message,
                               Record& record) const {
  rd_kafka_timestamp_type_t type{};
  record.topic = topic;
  record.partition = PartitionIndex(message.partition);
  record.offset = Offset(message.offset);
  record.timestamp = TimestampMs(rd_kafka_message_timestamp(&message, &type));
  record.key = bytes_or_null(message.key, message.key_len);
  record.value = bytes_or_null(message.payload, message.len);
  record.headers = headers_of(message);
  record.has_partial_headers = detects_partial_headers_ && !are_whole(record.headers, message);
}

Answer<void> check_whole_headers(const Record& record) {
  if (!record.has_partial_headers) return {};
  const std::int64_t offset = record.offset.value();
  const std::int32_t partition = record.partition.value();
  return problem(
      {ExitCode::kFailed, "INVALID_RECORD", record.topic,
       fmt::format("cannot read the headers at offset {} of {}/{}: there are over 100,000, or a "
                   "name has a zero byte",
                   offset, record.topic, partition),
       fmt::format(
           "to leave it out, run with -p {0} --until {1}, and then with -p {0} --offset {2}; "
           "millrace group seek moves a group past it",
           partition, offset, offset + 1)});
}

Answer<RdConfiguration> rd_reader_configuration(const Globals& globals, RdTrouble& trouble,
                                                bool quick_end) {
  auto configuration = rd_configuration(globals, trouble);
  if (!configuration) return problem(std::move(configuration).error());
  auto* const raw = configuration->get();
  CLI_TRY(rd_set(raw, "enable.partition.eof", "true"));
  // Under its own name the command is not redirected by the subnet map. A follower could report the
  // end of a partition before the last acknowledged record.
  CLI_TRY(rd_set(raw, "client.software.name", "millrace-consume"));
  CLI_TRY(rd_set(raw, "check.crcs", "true"));
  if (quick_end) CLI_TRY(rd_set(raw, "fetch.wait.max.ms", kQuickFetchWaitMs));
  // Above this many records librdkafka 2.0 pauses fetching for a second, so that only the limit in
  // bytes (queued.max.messages.kbytes, 64 MiB) should count.
  CLI_TRY(rd_set(raw, "queued.min.messages", "10000000"));
  return configuration;
}

RdPartitionList rd_empty_partition_list() {
  return {rd_kafka_topic_partition_list_new(1), rd_kafka_topic_partition_list_destroy};
}

void rd_pause(rd_kafka_t* handle, const std::string& topic, std::int32_t partition) {
  const auto list = rd_empty_partition_list();
  rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition);
  rd_kafka_pause_partitions(handle, list.get());
}

bool is_transient(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR__TRANSPORT || error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN ||
         error == RD_KAFKA_RESP_ERR__TIMED_OUT || error == RD_KAFKA_RESP_ERR__AUTHENTICATION;
}

bool is_failed_offset_lookup(const rd_kafka_message_t& error) {
  return error.offset == RD_KAFKA_OFFSET_BEGINNING || error.offset == RD_KAFKA_OFFSET_END;
}

Answer<void> check_reachable(const RdTrouble& trouble, const std::string& topic,
                             std::chrono::milliseconds timeout) {
  if (const auto refusal = trouble.login_refusal(); !refusal.empty()) {
    return problem(
        rd_explain_refusal(trouble, {ExitCode::kFailed, "SASL_AUTHENTICATION_FAILED", topic,
                                     fmt::format("reading {} stopped: {}", topic, refusal), ""}));
  }
  const auto since = trouble.down_since();
  if (!since || std::chrono::steady_clock::now() - *since < timeout) return {};
  return problem({ExitCode::kUnreachable, "UNREACHABLE", topic,
                  fmt::format("reading {} stopped: no node could be reached for --timeout {}: {}",
                              topic, duration_text(timeout), trouble.text()),
                  "millrace cluster info shows whether the cluster is back"});
}

std::int64_t rd_fetched_high_watermark(rd_kafka_t* handle, const std::string& topic,
                                       std::int32_t partition) {
  std::int64_t low = RD_KAFKA_OFFSET_INVALID;
  std::int64_t high = RD_KAFKA_OFFSET_INVALID;
  rd_kafka_get_watermark_offsets(handle, topic.c_str(), partition, &low, &high);
  return high;
}

Answer<std::int64_t> rd_list_offset(rd_kafka_t* handle, const std::string& topic,
                                    std::int32_t partition, std::int64_t timestamp,
                                    std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto previous_error = RD_KAFKA_RESP_ERR__TIMED_OUT;
  for (auto left = timeout;;) {
    const auto list = rd_empty_partition_list();
    auto* const lookup = rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition);
    lookup->offset = timestamp;
    // rd_kafka_query_watermark_offsets() can miss that one of its two requests has failed.
    auto error = rd_kafka_offsets_for_times(
        handle, list.get(), static_cast<int>(std::min<std::int64_t>(left.count(), INT32_MAX)));
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = lookup->err;
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return lookup->offset;
    // If failed attempts took most of the time, their error caused the last attempt's timeout.
    if (error == RD_KAFKA_RESP_ERR__TIMED_OUT && left < timeout / 2) error = previous_error;
    previous_error = error;
    if (is_leader_changing(error)) std::this_thread::sleep_for(kNewLeaderPause);
    left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    // librdkafka's reconnect backoff paces the retries of authentication.
    if ((error != RD_KAFKA_RESP_ERR__AUTHENTICATION && !is_leader_changing(error)) ||
        left.count() <= 0)
      return problem(rd_problem(error, topic,
                                fmt::format("cannot list the offsets of {}/{}", topic, partition)));
  }
}

Answer<bool> rd_has_unfetched(rd_kafka_t* handle, const std::string& topic, std::int32_t partition,
                              std::chrono::milliseconds timeout) {
  CLI_LET(end, rd_list_offset(handle, topic, partition, RD_KAFKA_OFFSET_END, timeout));
  return end > rd_fetched_high_watermark(handle, topic, partition);
}

Answer<RecordSource::Event> read_batch(RecordSource& source, long long records_max, int wait_ms,
                                       std::vector<Record>& batch) {
  batch.clear();
  for (std::size_t bytes = 0; bytes < kReadBatchBytes && std::ssize(batch) < records_max;) {
    Record record;
    CLI_LET(event, source.next(record, batch.empty() ? wait_ms : 0));
    if (event != RecordSource::Event::kRecord) return event;
    bytes += payload_bytes(record);
    batch.push_back(std::move(record));
  }
  return RecordSource::Event::kRecord;
}

std::optional<std::string> rd_open_transaction_warning(rd_kafka_t* handle, const std::string& topic,
                                                       std::int32_t partition, std::int64_t end,
                                                       std::chrono::milliseconds timeout) {
  const std::int64_t high_watermark = rd_fetched_high_watermark(handle, topic, partition);
  if (high_watermark <= end) return std::nullopt;
  // The high watermark may be that of a later fetch.
  const auto stable_end = rd_list_offset(handle, topic, partition, RD_KAFKA_OFFSET_END, timeout);
  if (!stable_end || *stable_end >= high_watermark) return std::nullopt;
  return fmt::format(
      "{}/{} was read up to an open transaction at offset {}, which holds back {} offsets; see "
      "millrace transaction list",
      topic, partition, *stable_end, high_watermark - *stable_end);
}

}  // namespace millrace::cli
