#include "cli/records/last_records.h"

#include <utility>

#include "cli/records/record_source.h"

namespace millrace::cli {

PartitionOffsets find_last_records(rd_kafka_topic_t& topic, rd_kafka_queue_t& queue,
                                   const std::map<std::int32_t, OffsetRange>& logs,
                                   std::int64_t count, std::chrono::milliseconds timeout) {
  PartitionOffsets offsets;
  std::map<std::int32_t, BackwardSearch> reading;
  const auto read_window = [&](std::int32_t partition, BackwardSearch search) {
    offsets[partition] = search.offset();
    if (!search.is_done() &&
        rd_kafka_consume_start_queue(&topic, partition, search.offset(), &queue) == 0)
      reading.emplace(partition, std::move(search));
  };
  for (const auto& [partition, log] : logs) read_window(partition, BackwardSearch(log, count));
  while (!reading.empty()) {
    const RdMessage message(rd_kafka_consume_queue(&queue, static_cast<int>(timeout.count())),
                            rd_kafka_message_destroy);
    if (message == nullptr) break;
    const auto search = reading.find(message->partition);
    if (search == reading.end() || is_transient(message->err)) continue;
    const bool is_record = message->err == RD_KAFKA_RESP_ERR_NO_ERROR;
    if (is_record && !search->second.on_record(message->offset)) continue;
    rd_kafka_consume_stop(&topic, message->partition);
    auto ended = reading.extract(search);
    // The caller meets the same error when it reads from there, and reports it.
    if (!is_record && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) continue;
    ended.mapped().end_window();
    read_window(ended.key(), std::move(ended.mapped()));
  }
  for (const auto& [partition, search] : reading) rd_kafka_consume_stop(&topic, partition);
  return offsets;
}

}  // namespace millrace::cli
