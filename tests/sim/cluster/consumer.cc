#include "tests/sim/cluster/consumer.h"

#include <fmt/format.h>

#include "proto/kafka/messages/delete_records.h"
#include "proto/kafka/messages/list_offsets.h"
#include "proto/kafka/records/compression.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::sim {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr Duration kRetryPause = milliseconds(60);
constexpr std::int32_t kWaitMs = 400;
constexpr std::int16_t kFetchVersion = 16;
constexpr std::int16_t kListVersion = 8;
constexpr std::int16_t kDeleteVersion = 2;
constexpr std::int64_t kLatest = -1;
constexpr std::int64_t kEarliest = -2;

}  // namespace

Consumer::Consumer(const ClientSurroundings& around, Random random, PartitionIndex partition)
    : client_(around, random), id_{around.topic_id, partition} {
  next();
}

void Consumer::go_on(Duration pause) {
  client_.around().scheduler.after(pause, [this] { next(); });
}

void Consumer::next() {
  if (is_finishing_) return;
  if (reads_again_) begin_anew();
  asked_ = client_.around().scheduler.now();
  if (!leader_) {
    return client_.find_leader(id_.partition, [this](auto leader) {
      leader_ = leader;
      go_on(leader_ ? Duration(0) : kRetryPause);
    });
  }
  if (!knows_start_) return ask_for_start();
  if (client_.random().chance(1, 10)) return ask_for_end();
  if (!read_.empty() && client_.random().chance(1, 10)) return ask_by_time();
  fetch();
}

template <class Answer>
void Consumer::list_offset(std::int64_t timestamp, Answer answer) {
  kafka::ListOffsetsRequest request;
  request.replica_id = NodeId(-1);
  auto& topic = request.topics.emplace_back();
  topic.name = client_.around().topic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = id_.partition;
  partition.current_leader_epoch = leader_->epoch;
  partition.timestamp = TimestampMs(timestamp);
  client_.ask<kafka::ListOffsetsResponse>(
      leader_->node, kListVersion, request, [this, answer](const auto& response) {
        const auto* part = response ? &response->topics.at(0).partitions.at(0) : nullptr;
        if (part != nullptr && part->error_code == KafkaError::kNone) {
          answer(part->offset);
          return go_on(Duration(0));
        }
        if (part == nullptr || part->error_code != KafkaError::kOffsetNotAvailable) leader_.reset();
        go_on(kRetryPause);
      });
}

void Consumer::ask_for_start() {
  list_offset(kEarliest, [this, from = *leader_](Offset start) {
    client_.around().oracle.on_start_told(id_, from.node, from.epoch, start);
    knows_start_ = true;
    if (start < position_) {
      client_.around().oracle.violate(
          fmt::format("I7: partition {} has nothing at offset {}, where a client had come to, and "
                      "begins at {}",
                      id_.partition.value(), position_.value(), start.value()));
    }
    start_ = position_ = start;
    read_.clear();
    last_of_keys_.clear();
  });
}

void Consumer::ask_for_end() {
  list_offset(kLatest, [this](Offset end) { note_end(end, "the end of the log"); });
}

/// Looks up the last batch read by its timestamp.
void Consumer::ask_by_time() {
  const auto& [offset, number] = *read_.rbegin();
  const TimestampMs when = ClusterOracle::kFirstTimestamp + number;
  list_offset(when.value(), [this, read = offset, from = *leader_](Offset found) {
    if (found == kNoOffset) client_.around().oracle.on_not_found(id_, from.node, from.epoch, read);
  });
}

void Consumer::note_end(Offset end, std::string_view said_by) {
  if (end < end_told_) {
    client_.around().oracle.violate(
        fmt::format("I7: {} of partition {} was {}, and node {} says {} in epoch {}", said_by,
                    id_.partition.value(), end_told_.value(), leader_->node.value(), end.value(),
                    leader_->epoch.value()));
  }
  end_told_ = std::max(end_told_, end);
}

void Consumer::delete_records(Offset upto) {
  if (!leader_) return;
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = kWaitMs;
  auto& topic = request.topics.emplace_back();
  topic.name = client_.around().topic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = id_.partition;
  partition.offset = upto;
  client_.ask<kafka::DeleteRecordsResponse>(
      leader_->node, kDeleteVersion, request, [this, upto](const auto& response) {
        if (response && response->topics.at(0).partitions.at(0).error_code == KafkaError::kNone)
          client_.around().oracle.on_deleted(id_, upto);
      });
}

void Consumer::begin_anew() {
  reads_again_ = false;
  position_ = start_;
  at_end_.reset();
  read_.clear();
  last_of_keys_.clear();
}

void Consumer::fetch() {
  kafka::FetchRequest request;
  request.max_wait_ms = kWaitMs;
  request.min_bytes = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = id_.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = id_.partition;
  partition.current_leader_epoch = leader_->epoch;
  partition.fetch_offset = position_;
  partition.partition_max_bytes = static_cast<std::int32_t>(client_.random().between(100, 20'000));
  client_.ask<kafka::FetchResponse>(leader_->node, kFetchVersion, request,
                                    [this](const auto& response) { on_fetched(response); });
}

void Consumer::on_fetched(const std::optional<kafka::FetchResponse>& response) {
  const bool is_whole = response && response->error_code == KafkaError::kNone;
  const auto* data = is_whole ? &response->responses.at(0).partitions.at(0) : nullptr;
  const KafkaError error = data == nullptr ? KafkaError::kNetworkException : data->error_code;
  last_error_ = fmt::format("{}", static_cast<int>(error));
  if (error == KafkaError::kNone) {
    fetched_from_.insert(leader_->node);
    take(*data);
    return go_on(Duration(client_.random().between(0, 10'000'000)));
  }
  if (error == KafkaError::kOffsetOutOfRange) knows_start_ = false;
  leader_.reset();
  go_on(kRetryPause);
}

void Consumer::take(const kafka::FetchResponse::PartitionData& data) {
  if (data.high_watermark != kNoOffset) note_end(data.high_watermark, "the high watermark");
  const auto bytes = data.records ? data.records->flatten() : std::vector<std::uint8_t>();
  if (bytes.empty() && data.high_watermark == position_) at_end_ = asked_;
  for (ByteView left(bytes); !left.empty();) {
    const auto header = kafka::parse_batch_header(left);
    if (!header) break;  // a partial batch at the response's size limit
    if (!kafka::batch_crc_holds(*header, left))
      client_.around().oracle.violate(
          fmt::format("D3: a client got a damaged batch at offset {}", position_.value()));
    if (header->record_count > 0) {  // compaction leaves batches without records
      client_.around().oracle.on_read(id_, position_, *header);
      read_[header->base_offset] = header->base_timestamp - ClusterOracle::kFirstTimestamp;
    }
    if (client_.around().is_compacted) note_keys(*header, left);
    position_ = header->end_offset();
    left = left.subspan(header->total_bytes());
  }
}

void Consumer::note_keys(const kafka::BatchHeader& header, ByteView batch) {
  std::vector<std::uint8_t> storage;
  const auto body = kafka::batch_body(header, batch, kafka::kDecompressedBytesMax, storage);
  CHECK(body);
  kafka::RecordReader reader(header, *body);
  kafka::RecordView record;
  for (;;) {
    const auto more = reader.next(record);
    CHECK_MSG(more, to_string(more.error()));
    if (!*more) return;
    last_of_keys_[std::stoll(std::string(as_text(*record.key)))] = record.offset;
  }
}

std::string Consumer::describe() const {
  return fmt::format("consumer of partition {}: at {}, told of {}, leader {}, last error {}",
                     id_.partition.value(), position_.value(), end_told_.value(),
                     leader_ ? leader_->node.value() : -1, last_error_);
}

}  // namespace millrace::sim
