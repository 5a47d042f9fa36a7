#pragma once

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/records/last_records.h"
#include "cli/records/record_source.h"
#include "cli/records/topic_monitor.h"
#include "cli/text/offset_spec.h"

namespace millrace::cli {

/// Reads partitions of one topic with librdkafka, without a consumer group: nothing is committed
/// anywhere. One thread.
class Consumer final : public RecordSource {
 public:
  struct Options {
    std::string topic;
    std::vector<std::int32_t> partitions;  // empty for all
    OffsetSpec offset;
    /// Ends are asked for more often: somebody waits for them.
    bool quick_end = false;
    ReadLimit limit{};
    /// Where these partitions begin instead, or at their log start if that is higher.
    PartitionOffsets resumed{};
    bool resolves_offsets = false;  // for start_offsets()
    PartitionOffsets ends{};        // these partitions stop before these offsets
  };

  /// The partitions in which a part of the range was not read.
  struct Gaps {
    std::set<std::int32_t> deleted;    // the log start is beyond Options::resumed
    std::set<std::int32_t> held_back;  // by an open transaction; on_ends_reached() finds them
  };

  /// With a `monitor`, the consumer fails when the topic is deleted.
  static Answer<std::unique_ptr<Consumer>> open(const Globals& globals, Options options,
                                                std::optional<TopicMonitor> monitor = {});
  ~Consumer() override;
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  Answer<Event> next(Record& record, int wait_ms) override;
  Answer<void> recheck_ends() override;
  [[nodiscard]] bool is_at_limit() const override { return at_limit_.size() == started_.size(); }
  void on_ends_reached() override;
  /// Requires: Options::resolves_offsets.
  [[nodiscard]] const PartitionOffsets& start_offsets() const { return start_offsets_; }
  /// Where reading has ended in each partition. Requires: next() has returned kAllAtEnd.
  [[nodiscard]] PartitionOffsets end_offsets() const;
  [[nodiscard]] const Gaps& gaps() const { return gaps_; }

 private:
  Consumer(const Globals& globals, Options options)
      : options_(std::move(options)), timeout_(globals.timeout) {}
  Answer<void> start();
  Answer<std::vector<std::int32_t>> look_up_partitions();
  Answer<void> start_partition(std::int32_t partition, std::int64_t offset);
  Answer<PartitionOffsets> first_offsets();
  Answer<std::int64_t> resolve(std::int32_t partition, std::int64_t offset);
  [[nodiscard]] bool is_below_limit(std::int64_t offset) const;
  Answer<void> check_topic(TopicMonitor::State state) const;
  Answer<std::int64_t> list_offset(std::int32_t partition, std::int64_t timestamp);
  Answer<Event> on_message(const rd_kafka_message_t& message, Record& record);
  PartitionLimit::Verdict judge(const Record& record);
  Answer<Event> on_quiet();
  Answer<void> look_for_silent_partition();
  Problem offset_problem(std::int32_t partition, std::int64_t offset);
  [[nodiscard]] Problem read_problem(const rd_kafka_message_t& message) const;
  Answer<void> note_if_behind_stable_end(std::int32_t partition, std::int64_t offset);
  Answer<OffsetRange> bounds_of(std::int32_t partition);

  Options options_;
  std::chrono::milliseconds timeout_;
  std::optional<TopicMonitor> monitor_;
  RdTrouble trouble_;
  RdHandle handle_{nullptr, rd_kafka_destroy};
  RdTopic topic_{nullptr, rd_kafka_topic_destroy};
  std::unique_ptr<rd_kafka_queue_t, decltype(&rd_kafka_queue_destroy)> queue_{
      nullptr, rd_kafka_queue_destroy};
  PartitionOffsets start_offsets_;
  PartitionOffsets reached_ends_;
  Gaps gaps_;
  std::map<std::int32_t, PartitionLimit> limits_;
  std::set<std::int32_t> started_;
  std::set<std::int32_t> at_end_;
  std::set<std::int32_t> at_limit_;  // these stay in at_end_
  /// Where reading begins behind an open transaction. librdkafka reports no end for these.
  PartitionOffsets behind_stable_end_;
  std::set<std::int32_t> asked_;  // silent for long, and their leaders said that all is well
  std::chrono::steady_clock::time_point last_news_ = std::chrono::steady_clock::now();
};

}  // namespace millrace::cli
