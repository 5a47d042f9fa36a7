#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/records/producer.h"
#include "proto/kafka/records/batch_builder.h"

namespace millrace::cli {

/// Writes records as one batch that the leader stores only if its conditions hold. It has the
/// interface of Producer, but uses the command's own client: librdkafka would choose the batch
/// boundaries itself, and does not pass on the leader's message, which names the newer offset.
class ConditionalProducer {
 public:
  struct Options {
    Producer::Options producer;
    std::optional<std::int64_t> if_offset;               // of the first record
    std::optional<std::int64_t> if_key_unchanged_after;  // for every key
  };

  /// Fails unless the topic is known to check conditions. `context` outlives the result.
  static Answer<ConditionalProducer> open(Context& context, Options options);

  /// Adds the record to the batch.
  void send(const Record& record);
  /// Counts a record that could not be read. The batch is then not sent.
  void fail(Problem why);
  /// Sends the batch, and retries until the timeout.
  void finish();

  [[nodiscard]] const std::map<std::int32_t, ProducedRange>& ranges() const { return ranges_; }
  [[nodiscard]] std::int64_t acknowledged() const { return ranges_.empty() ? 0 : records_; }
  [[nodiscard]] std::int64_t failed() const { return records_ - acknowledged(); }
  [[nodiscard]] const std::vector<Problem>& errors() const { return errors_; }

 private:
  ConditionalProducer(Context& context, Client& client, Options options,
                      const kafka::MetadataResponse::MetadataResponseTopic& topic,
                      const kafka::BatchOptions& batch)
      : context_(context),
        client_(client),
        options_(std::move(options)),
        topic_id_(topic.topic_id),
        partitions_(static_cast<std::int32_t>(topic.partitions.size())),
        batch_(batch) {}

  Answer<void> add(const Record& record);
  Answer<void> choose_partition(const Record& record);

  Context& context_;
  Client& client_;
  Options options_;
  TopicId topic_id_;
  std::int32_t partitions_;
  kafka::BatchBuilder batch_;
  std::optional<std::int32_t> partition_;
  std::set<std::string> keys_;
  std::int64_t records_ = 0;
  std::map<std::int32_t, ProducedRange> ranges_;
  std::vector<Problem> errors_;
};

}  // namespace millrace::cli
