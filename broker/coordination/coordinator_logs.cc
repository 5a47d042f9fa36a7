#include "broker/coordination/coordinator_logs.h"

#include <algorithm>

#include "broker/coordination/log_reading.h"
#include "broker/limits.h"
#include "broker/partition/partition_role.h"
#include "broker/planted.h"
#include "proto/kafka/records/batch_builder.h"

namespace millrace::broker {

namespace {

constexpr std::int64_t kCommittedEnd = -1;
constexpr std::chrono::milliseconds kLoadRetry{50};
constexpr std::chrono::milliseconds kUnreadableRetry{500};

}  // namespace

// --- Which partitions are led here ---

std::optional<LeaderEpoch> CoordinatorLogs::led_in(const TopicPartitionId& id) const {
  const controller::Partition* const state = image_->partition(id);
  if (state == nullptr || state->leader != node_) return std::nullopt;
  return state->leader_epoch;
}

std::set<TopicPartitionId> CoordinatorLogs::hosted() const {
  std::set<TopicPartitionId> hosted;
  const controller::Topic* const topic = image_->topic(topic_);
  for (std::size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
    const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
    if (contains(topic->partitions[i].replicas, node_) && shard_of(id, shard_count_) == self_)
      hosted.insert(id);
  }
  return hosted;
}

void CoordinatorLogs::on_metadata(controller::ImagePtr image, NodeId node) {
  image_ = std::move(image);
  node_ = node;
  for (auto at = led_.begin(); at != led_.end();) {
    const bool is_same = led_in(at->first) == at->second.epoch || planted(Bug::kGroupsKept);
    if (!is_same) host_.on_resigned(at->first);
    at = is_same ? std::next(at) : led_.erase(at);
  }
  for (const TopicPartitionId& id : hosted()) {
    const auto epoch = led_in(id);
    if (!epoch || led_.contains(id)) continue;
    Led& led = led_[id];
    led.epoch = *epoch;
    host_.on_reset(id, led.epoch);
    ask_end(id, led);
  }
}

bool CoordinatorLogs::is_loaded(const TopicPartitionId& id) const {
  const auto found = led_.find(id);
  return found != led_.end() && found->second.is_loaded;
}

std::size_t CoordinatorLogs::loading_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(led_, [](const auto& each) { return !each.second.is_loaded; }));
}

kafka::KafkaError CoordinatorLogs::refusal(const TopicPartitionId& id) const {
  if (!led_.contains(id)) return kafka::KafkaError::kNotCoordinator;
  const controller::Partition* const state = image_->partition(id);
  if (is_isolated_ && state != nullptr && has_other_candidate(state->isr, state->elr, node_))
    return kafka::KafkaError::kNotCoordinator;  // another node may be it by now
  if (is_loaded(id)) return kafka::KafkaError::kNone;
  return led_.at(id).is_unreadable ? kafka::KafkaError::kCoordinatorNotAvailable
                                   : kafka::KafkaError::kCoordinatorLoadInProgress;
}

// --- Loading ---

ReplyAddress CoordinatorLogs::ask_about(const TopicPartitionId& id, const Led& led,
                                        std::uint64_t append) {
  return {self_, questions_.add({id, led.epoch, append})};
}

void CoordinatorLogs::ask_end(const TopicPartitionId& id, Led& led) {
  led.ask_again.reset();
  output_.send(self_, OffsetLookupRequest{ask_about(id, led), 0, id, led.epoch, kCommittedEnd,
                                          false, false, true});
}

/// A coordinator that served what precedes the corruption would return outdated state as current.
void CoordinatorLogs::retry_later(const TopicPartitionId& id, Led& led, const Error& error) {
  const bool is_unreadable =
      error.code == ErrorCode::kStorageError || error.code == ErrorCode::kCorruptMessage;
  led.ask_again = now_.mono + (is_unreadable ? kUnreadableRetry : kLoadRetry);
  if (std::exchange(led.is_unreadable, is_unreadable) || !is_unreadable) return;
  warn(
      id,
      "a coordinator cannot load its partition, and its clients get COORDINATOR_NOT_AVAILABLE; see "
      "millrace cluster health and docs/operations/damaged-disk.md",
      error.message);
}

void CoordinatorLogs::on(const OffsetLookupResponse& answer) {
  Asked asked;
  Led* const led = questions_.take(answer.token, led_, asked);
  if (led == nullptr) return;
  if (answer.error) return retry_later(asked.id, *led, *answer.error);
  led->end = answer.found.offset;
  begin_anew(asked.id, *led, Offset(0));
  host_.on_end_known(asked.id);
}

void CoordinatorLogs::read_from(const TopicPartitionId& id, const StoredEnd& saved) {
  Led& led = led_.at(id);
  led.read = saved;
  // One question at least, which tells whether the log has that end in that epoch.
  led.fits_log = saved == StoredEnd();
  if (led.read.end > led.end) begin_anew(id, led, Offset(0));
  read_on(id, led);
}

void CoordinatorLogs::begin_anew(const TopicPartitionId& id, Led& led, Offset from) {
  led.read = {from, kNoLeaderEpoch};
  led.fits_log = true;
  host_.on_reset(id, led.epoch);
}

void CoordinatorLogs::read_on(const TopicPartitionId& id, Led& led) {
  const bool is_whole = led.read.end >= led.end && led.fits_log;
  if (is_whole || planted(Bug::kGroupsNotLoaded)) {
    led.is_loaded = true;
    return host_.on_loaded(id);
  }
  output_.send(self_, fetch_after(ask_about(id, led), id, led.epoch, led.read));
}

void CoordinatorLogs::on(const ShardFetchResponse& answer) {
  Asked asked;
  Led* const led = questions_.take(answer.token, led_, asked);
  if (led == nullptr) return;
  const PartitionFetchResult& part = answer.parts.front();
  const Offset from = led->read.end;
  if (must_read_anew(part, from, led->purged_end)) {
    begin_anew(asked.id, *led, part.log_start);
    return read_on(asked.id, *led);
  }
  const auto replay = [&](const kafka::BatchHeader& header, ByteView batch) {
    return host_.on_batch(asked.id, header, batch, from);
  };
  const auto read =
      part.error ? Result<StoredEnd>(fail(*part.error)) : visit_batches(part.records, from, replay);
  if (!read) return retry_later(asked.id, *led, read.error());
  // An empty answer has no epoch of its own.
  led->read = part.records.empty() ? StoredEnd{read->end, led->read.epoch} : *read;
  led->fits_log = true;
  read_on(asked.id, *led);
}

void CoordinatorLogs::on_tick() {
  for (auto& [id, led] : led_) {
    if (led.ask_again && *led.ask_again <= now_.mono) ask_end(id, led);
  }
}

// --- Appending ---

void CoordinatorLogs::append(const TopicPartitionId& id, const Append& append) {
  kafka::BatchOptions options;
  if (append.transaction) {
    options.producer_id = append.transaction->producer.id;
    options.producer_epoch = append.transaction->producer.epoch;
    options.transactional = true;
  }
  kafka::BatchBuilder builder(options);
  for (const KeyedRecord& record : append.records) {
    builder.add(now_.wall, record.key.view(),
                record.value ? std::optional(record.value->view()) : std::nullopt);
  }
  AppendRequest ask;
  ask.reply_to = ask_about(id, led_.at(id), append.number);
  const auto refuse = [&](ErrorCode code, const char* why) {
    AppendResponse refused;
    refused.token = ask.reply_to.token;
    refused.error = Error{code, why};
    output_.send(self_, std::move(refused));
  };
  if (builder.body_bytes() > kCoordinatorBatchBytesMax)
    return refuse(ErrorCode::kMessageTooLarge, "more than one batch of a coordinator may have");
  if (append.bytes_before > kUndecidedBytesMax)
    return refuse(ErrorCode::kLimitReached, "too many records wait for their replicas");
  const SharedBytes bytes = builder.build();
  ask.id = id;
  ask.batch = {kafka::read_batch_header(bytes.view()), bytes};
  ask.deadline = kUntilDecided;
  if (append.transaction) ask.transaction = append.transaction->claim;
  output_.send(self_, std::move(ask));
}

void CoordinatorLogs::on(const AppendResponse& answer) {
  Asked asked;
  if (questions_.take(answer.token, led_, asked) != nullptr)
    host_.on_outcome(asked.id, asked.append, answer.error);
}

}  // namespace millrace::broker
