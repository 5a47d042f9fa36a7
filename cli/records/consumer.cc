#include "cli/records/consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cli/client/client.h"
#include "cli/offline/machine.h"

namespace millrace::cli {

Answer<std::unique_ptr<Consumer>> Consumer::open(const Globals& globals, Options options,
                                                 std::optional<TopicMonitor> monitor) {
  std::unique_ptr<Consumer> consumer(new Consumer(globals, std::move(options)));
  consumer->monitor_ = std::move(monitor);
  auto configuration =
      rd_reader_configuration(globals, consumer->trouble_, consumer->options_.quick_end);
  if (!configuration) return problem(std::move(configuration).error());
  // An offset that is not there is reported, not replaced by another.
  CLI_TRY(rd_set(configuration->get(), "auto.offset.reset", "error"));
  auto handle = rd_open(RD_KAFKA_CONSUMER, std::move(*configuration));
  if (!handle) return problem(std::move(handle).error());
  consumer->handle_ = std::move(*handle);
  auto started = consumer->start();
  if (started) return consumer;
  // A lookup reports refused credentials as a transport error; only the callback gets the reason.
  rd_kafka_poll(consumer->handle_.get(), 0);
  CLI_TRY(check_reachable(consumer->trouble_, consumer->options_.topic, globals.timeout));
  return problem(std::move(started).error());
}

Consumer::~Consumer() {
  for (const auto partition : started_) rd_kafka_consume_stop(topic_.get(), partition);
}

/// The monitor has found the topic, but librdkafka may ask a node that does not know it yet.
Answer<std::vector<std::int32_t>> Consumer::look_up_partitions() {
  constexpr std::chrono::milliseconds kPause{100};
  const auto deadline = std::chrono::steady_clock::now() +
                        std::min<std::chrono::milliseconds>(timeout_, kFailoverMax);
  for (;; std::this_thread::sleep_for(kPause)) {
    auto partitions = rd_partitions(handle_.get(), options_.topic, timeout_);
    if (partitions || !monitor_ || std::chrono::steady_clock::now() >= deadline ||
        partitions.error().code != rd_kafka_err2name(RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART))
      return partitions;
  }
}

Answer<void> Consumer::start() {
  if (options_.partitions.empty()) {
    CLI_LET(all, look_up_partitions());
    options_.partitions = std::move(all);
  }
  topic_.reset(rd_kafka_topic_new(handle_.get(), options_.topic.c_str(), nullptr));
  queue_.reset(rd_kafka_queue_new(handle_.get()));
  CLI_LET(offsets, first_offsets());
  for (auto& [partition, offset] : offsets) {
    if (options_.resolves_offsets) {
      CLI_LET(resolved, resolve(partition, offset));
      start_offsets_[partition] = offset = resolved;
    }
    CLI_TRY(note_if_behind_stable_end(partition, offset));
    CLI_TRY(start_partition(partition, offset));
  }
  return {};
}

Answer<std::int64_t> Consumer::resolve(std::int32_t partition, std::int64_t offset) {
  const auto resumed = options_.resumed.find(partition);
  if (resumed == options_.resumed.end())
    return offset < 0 ? list_offset(partition, offset) : offset;
  CLI_LET(log_start, list_offset(partition, RD_KAFKA_OFFSET_BEGINNING));
  if (log_start > resumed->second && is_below_limit(resumed->second)) {
    gaps_.deleted.insert(partition);
    warn(fmt::format("offsets {} to {} of {}/{} were deleted before they were read",
                     resumed->second, log_start - 1, options_.topic, partition));
  }
  return std::max(log_start, resumed->second);
}

Answer<void> Consumer::start_partition(std::int32_t partition, std::int64_t offset) {
  if (started_.erase(partition) > 0) rd_kafka_consume_stop(topic_.get(), partition);
  if (rd_kafka_consume_start_queue(topic_.get(), partition, offset, queue_.get()) != 0) {
    return problem(rd_problem(rd_kafka_last_error(), options_.topic,
                              fmt::format("cannot read {}/{}", options_.topic, partition)));
  }
  started_.insert(partition);
  return {};
}

Answer<PartitionOffsets> Consumer::first_offsets() {
  PartitionOffsets offsets;
  std::map<std::int32_t, OffsetRange> logs_to_search;
  for (const auto partition : options_.partitions) {
    switch (options_.offset.kind) {
      case OffsetSpec::Kind::kStart:
        offsets[partition] = RD_KAFKA_OFFSET_BEGINNING;
        break;
      case OffsetSpec::Kind::kEnd:
        offsets[partition] = RD_KAFKA_OFFSET_END;
        break;
      case OffsetSpec::Kind::kAt:
        offsets[partition] = options_.offset.value;
        break;
      case OffsetSpec::Kind::kMoment: {
        CLI_LET(offset, list_offset(partition, options_.offset.value));
        offsets[partition] = offset < 0 ? RD_KAFKA_OFFSET_END : offset;
        break;
      }
      case OffsetSpec::Kind::kBeforeEnd: {
        CLI_LET(bounds, bounds_of(partition));
        logs_to_search[partition] = bounds;
        break;
      }
    }
  }
  if (logs_to_search.empty()) return offsets;
  return find_last_records(*topic_, *queue_, logs_to_search, options_.offset.value, timeout_);
}

Answer<void> Consumer::note_if_behind_stable_end(std::int32_t partition, std::int64_t offset) {
  if (!options_.quick_end || offset <= 0 || options_.offset.kind == OffsetSpec::Kind::kBeforeEnd)
    return {};
  CLI_LET(stable_end, list_offset(partition, RD_KAFKA_OFFSET_END));
  if (offset > stable_end) behind_stable_end_.emplace(partition, offset);
  return {};
}

Answer<OffsetRange> Consumer::bounds_of(std::int32_t partition) {
  CLI_LET(start, list_offset(partition, RD_KAFKA_OFFSET_BEGINNING));
  CLI_LET(end, list_offset(partition, RD_KAFKA_OFFSET_END));
  return OffsetRange{start, std::max(start, end)};
}

Answer<std::int64_t> Consumer::list_offset(std::int32_t partition, std::int64_t timestamp) {
  return rd_list_offset(handle_.get(), options_.topic, partition, timestamp, timeout_);
}

Answer<Consumer::Event> Consumer::next(Record& record, int wait_ms) {
  rd_kafka_poll(handle_.get(), 0);
  const RdMessage message(rd_kafka_consume_queue(queue_.get(), wait_ms), rd_kafka_message_destroy);
  if (monitor_)
    CLI_TRY(check_topic(monitor_->on_poll(message && message->err == RD_KAFKA_RESP_ERR_NO_ERROR,
                                          !message && wait_ms > 0)));
  auto event = message ? on_message(*message, record) : on_quiet();
  if (!event && monitor_ && event.error().exit == ExitCode::kFailed)
    CLI_TRY(check_topic(monitor_->refresh_by_majority()));
  return event;
}

Answer<void> Consumer::check_topic(TopicMonitor::State state) const {
  if (state == TopicMonitor::State::kUnchanged) return {};
  const bool is_recreated = state == TopicMonitor::State::kRecreated;
  return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", options_.topic,
                  fmt::format("cannot read {}: the topic was deleted{}", options_.topic,
                              is_recreated ? " and recreated" : ""),
                  is_recreated ? "run the command again to read the new topic" : ""});
}

bool Consumer::is_below_limit(std::int64_t offset) const {
  return !options_.limit.offset || offset < options_.limit.offset->value();
}

PartitionOffsets Consumer::end_offsets() const {
  PartitionOffsets ends = behind_stable_end_;
  for (const auto& [partition, end] : reached_ends_) ends[partition] = end;
  return ends;
}

void Consumer::on_ends_reached() {
  for (const auto& [partition, end] : end_offsets()) {
    if (at_limit_.contains(partition) || !is_below_limit(end)) continue;
    auto warning =
        rd_open_transaction_warning(handle_.get(), options_.topic, partition, end, timeout_);
    // A transaction may have ended since the last fetch, or have begun beyond the wanted end.
    const auto wanted = options_.ends.find(partition);
    if (wanted == options_.ends.end() ? warning.has_value() : end < wanted->second)
      gaps_.held_back.insert(partition);
    warn(std::move(warning));
  }
}

Answer<Consumer::Event> Consumer::on_message(const rd_kafka_message_t& message, Record& record) {
  if (at_limit_.contains(message.partition)) return Event::kNothing;
  switch (message.err) {
    case RD_KAFKA_RESP_ERR_NO_ERROR:
      last_news_ = std::chrono::steady_clock::now();
      at_end_.erase(message.partition);
      behind_stable_end_.erase(message.partition);
      asked_.erase(message.partition);
      fill_record(options_.topic, message, record);
      if (const auto verdict = judge(record); verdict != PartitionLimit::Verdict::kStop)
        return verdict == PartitionLimit::Verdict::kWithin ? Event::kRecord : Event::kNothing;
      at_limit_.insert(message.partition);
      rd_pause(handle_.get(), options_.topic, message.partition);
      [[fallthrough]];
    case RD_KAFKA_RESP_ERR__PARTITION_EOF:
      last_news_ = std::chrono::steady_clock::now();
      at_end_.insert(message.partition);
      limits_[message.partition].on_end();
      reached_ends_[message.partition] = message.offset;
      return at_end_.size() == started_.size() ? Event::kAllAtEnd : Event::kNothing;
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
      if (is_failed_offset_lookup(message))
        return Event::kNothing;  // the next message has the cause
      [[fallthrough]];
    case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
      return problem(offset_problem(message.partition, message.offset));
    default:
      if (!is_transient(message.err)) return problem(read_problem(message));
      if (!is_failed_offset_lookup(message)) return Event::kNothing;
      // librdkafka has stopped the partition.
      CLI_TRY(start_partition(message.partition, message.offset));
      return on_quiet();
  }
}

PartitionLimit::Verdict Consumer::judge(const Record& record) {
  const auto end = options_.ends.find(record.partition.value());
  if (end != options_.ends.end() && record.offset.value() >= end->second)
    return PartitionLimit::Verdict::kStop;
  PartitionLimit& limit = limits_[record.partition.value()];
  const auto verdict = limit.judge(options_.limit, record);
  if (verdict == PartitionLimit::Verdict::kStop)
    warn(limit.warning(options_.limit, record, wall_now()));
  return verdict;
}

Answer<void> Consumer::recheck_ends() {
  for (const auto partition : started_) {
    if (at_limit_.contains(partition)) continue;
    CLI_LET(has_more, rd_has_unfetched(handle_.get(), options_.topic, partition, timeout_));
    if (has_more) at_end_.erase(partition);
  }
  return {};
}

Problem Consumer::read_problem(const rd_kafka_message_t& message) const {
  const auto where = fmt::format("{}/{}", options_.topic, message.partition);
  if (message.err != RD_KAFKA_RESP_ERR_INVALID_MSG)
    return rd_problem(message.err, options_.topic, "cannot read " + where);
  return {ExitCode::kFailed, "CORRUPT_MESSAGE", options_.topic,
          fmt::format("{} cannot be read at offset {}: what its leader has stored there is damaged",
                      where, message.offset),
          fmt::format("the log of that node names the file; --partition {} --offset, with a later "
                      "offset, reads the records after it",
                      message.partition)};
}

Answer<Consumer::Event> Consumer::on_quiet() {
  CLI_TRY(check_reachable(trouble_, options_.topic, timeout_));
  for (const auto& [partition, offset] : behind_stable_end_) {
    // A fetch has shown that the offset exists; one beyond the log is reported as out of range.
    if (rd_fetched_high_watermark(handle_.get(), options_.topic, partition) >= offset)
      at_end_.insert(partition);
  }
  if (at_end_.size() == started_.size()) return Event::kAllAtEnd;
  // librdkafka tries for ever what a node refuses for the moment, a broken log among it.
  const bool is_silent = std::chrono::steady_clock::now() - last_news_ >= timeout_;
  if (options_.quick_end && is_silent && !trouble_.down_since())
    CLI_TRY(look_for_silent_partition());
  return Event::kNothing;
}

/// Somebody waits for the ends of partitions, and nothing came for long: whoever tells no end of
/// its own is asked, and the answer says what is wrong. A damaged log says nothing of it: its
/// partition has an end, which cannot be read.
Answer<void> Consumer::look_for_silent_partition() {
  for (const auto partition : started_) {
    if (at_end_.contains(partition)) continue;
    const auto bounds = bounds_of(partition);
    if (!bounds) return problem(bounds.error());
    if (asked_.insert(partition).second) continue;
    return problem({ExitCode::kTimedOut, "TIMED_OUT", options_.topic,
                    fmt::format("{}/{} cannot be read to its end at {}: its leader answers, but "
                                "refuses fetches at that offset",
                                options_.topic, partition, bounds->end),
                    "millrace cluster health and the log of that node say why"});
  }
  last_news_ = std::chrono::steady_clock::now();
  return {};
}

Problem Consumer::offset_problem(std::int32_t partition, std::int64_t offset) {
  const auto bounds = bounds_of(partition);
  std::string held;
  if (bounds) held = fmt::format(": it holds {} to {}", bounds->start, bounds->end);
  // A copy resumes at the log start by itself, and another --offset would begin another copy.
  const bool can_resume = options_.resolves_offsets && bounds && offset < bounds->start;
  return {ExitCode::kFailed, "OFFSET_OUT_OF_RANGE", options_.topic,
          fmt::format("{}/{} has no offset {}{}", options_.topic, partition, offset, held),
          can_resume ? "" : "--offset start reads from the oldest record that is kept"};
}

}  // namespace millrace::cli
