#include "cli/commands/record_times.h"

#include <algorithm>
#include <list>

#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::cli {
namespace {

constexpr std::size_t kUnpackedBatchBytesMax = 256 << 20;
constexpr std::int32_t kFirstFetchBytes = 4 << 10;  // of one partition
constexpr std::int32_t kTimesResponseBytesMax = 4 << 20;
constexpr std::size_t kPartitionsPerFetch = 1000;

/// The search in one partition.
struct TimeSearch {
  GroupPartition id;
  TopicId topic_id;
  std::set<Offset> wanted;
  Offset searched_end{0};
  std::int32_t fetch_bytes = kFirstFetchBytes;

  [[nodiscard]] Offset fetch_offset() const { return std::max(searched_end, *wanted.begin()); }

  void read_batch(const kafka::BatchHeader& header, ByteView batch, RecordTimes& times) {
    searched_end = header.end_offset();
    if (header.is_control() || *wanted.begin() >= searched_end) return;
    std::vector<std::uint8_t> storage;
    const auto body = kafka::batch_body(header, batch, kUnpackedBatchBytesMax, storage);
    if (!body) return wanted.clear();
    kafka::RecordReader reader(header, *body);
    kafka::RecordView record;
    while (!wanted.empty() && reader.next(record).value_or(false)) {
      while (!wanted.empty() && *wanted.begin() <= record.offset)
        times[{id, wanted.extract(wanted.begin()).value()}] = record.timestamp;
    }
  }

  /// The first partition of a fetch gets a whole batch of any size, so every fetch makes progress.
  void read(const kafka::FetchResponse::PartitionData& fetched, bool is_first, RecordTimes& times) {
    const Offset from = fetch_offset();
    const auto bytes = fetched.records.value_or(BytesChain()).flatten();
    for (ByteView rest(bytes); !rest.empty() && !wanted.empty();) {
      const auto header = kafka::parse_batch_header(rest);
      if (!header || header->total_bytes() > rest.size()) break;
      read_batch(*header, rest.first(header->total_bytes()), times);
      rest = rest.subspan(header->total_bytes());
    }
    if (searched_end > from) return;
    if (fetched.error_code != kafka::KafkaError::kNone || from >= fetched.high_watermark ||
        is_first) {
      if (!wanted.empty()) wanted.erase(wanted.begin());
    } else {
      fetch_bytes = std::min(fetch_bytes * 4, kTimesResponseBytesMax);
    }
  }
};

Answer<void> fetch_times(NodeSession& leader, std::list<TimeSearch>& searches, RecordTimes& times) {
  kafka::FetchRequest request;
  request.max_wait_ms = 0;
  request.min_bytes = 0;
  request.max_bytes = kTimesResponseBytesMax;
  std::vector<TimeSearch*> requested;
  for (TimeSearch& search : searches) {
    if (requested.size() == kPartitionsPerFetch) break;
    if (request.topics.empty() || request.topics.back().topic != search.id.first) {
      request.topics.emplace_back().topic = search.id.first;
      request.topics.back().topic_id = search.topic_id;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = search.id.second;
    partition.fetch_offset = search.fetch_offset();
    partition.partition_max_bytes = search.fetch_bytes;
    requested.push_back(&search);
  }
  CLI_LET(response, leader.ask<kafka::FetchResponse>([&](std::int16_t) { return request; }));
  // A full fetch is answered in the order of its request.
  auto next = requested.begin();
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (next == requested.end() || (*next)->id.second != partition.partition_index) continue;
      (*next)->read(partition, next == requested.begin(), times);
      ++next;
    }
  }
  for (; next != requested.end(); ++next) (*next)->wanted.clear();
  searches.remove_if([](const TimeSearch& search) { return search.wanted.empty(); });
  return {};
}

}  // namespace

Answer<RecordTimes> times_at(Client& client, WantedOffsets wanted) {
  RecordTimes times;
  std::vector<std::string> names;
  for (const auto& [partition, offsets] : wanted) {
    if (names.empty() || names.back() != partition.first) names.push_back(partition.first);
  }
  if (names.empty()) return times;
  CLI_LET(metadata, client.metadata_of(names));
  std::map<NodeId, std::list<TimeSearch>> by_leader;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      const auto offsets = wanted.find({topic.name.value_or(""), partition.partition_index});
      if (offsets == wanted.end() || offsets->second.empty() || partition.leader_id == kNoNode)
        continue;
      by_leader[partition.leader_id].push_back(
          {offsets->first, topic.topic_id, std::move(offsets->second)});
    }
  }
  for (auto& [leader, searches] : by_leader) {
    CLI_LET(session, client.advertised_node(metadata, leader));
    while (!searches.empty()) CLI_TRY(fetch_times(*session, searches, times));
  }
  return times;
}

}  // namespace millrace::cli
