#include "broker/groups/group_host.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/groups/java_text.h"
#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

/// What a member is told when its records are not stored.
KafkaError error_of_store(const std::optional<Error>& error) {
  if (!error) return KafkaError::kNone;
  switch (error->code) {
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kFencedLeaderEpoch:
      return KafkaError::kNotCoordinator;
    case ErrorCode::kMessageTooLarge:
      return KafkaError::kInvalidCommitOffsetSize;
    case ErrorCode::kInvalidProducerEpoch:
      return KafkaError::kInvalidProducerEpoch;
    case ErrorCode::kInvalidProducerIdMapping:
      return KafkaError::kInvalidProducerIdMapping;
    case ErrorCode::kInvalidTxnState:
      return KafkaError::kInvalidTxnState;
    default:
      return KafkaError::kCoordinatorNotAvailable;
  }
}

}  // namespace

PartitionIndex offsets_partition_of(const std::string& group_id, std::int32_t partitions) {
  CHECK(partitions > 0);
  return PartitionIndex((java_hash(group_id) & INT32_MAX) % partitions);
}

void GroupHost::begin(Now now) {
  if (const Duration gap = now.mono - now_.mono; gap > kCoordinatorPauseTime) {
    for (auto& [id, led] : led_) led.groups->extend_deadlines(gap);
  }
  now_ = now;
  logs_.begin(now);
}

// --- Which partitions are led here ---

void GroupHost::on_metadata(const MetadataView& metadata, NodeId self) {
  node_ = self;
  notice_deleted_topics(metadata);
  logs_.on_metadata(image_, self);
  archive_.on_hosted(logs_.hosted());
}

void GroupHost::notice_deleted_topics(const MetadataView& metadata) {
  image_ = metadata.shared_image();
  std::map<std::string, TopicId> deleted;
  for (const auto& [before, after] : metadata.topic_changes()) {
    if (after == nullptr) deleted[before->name] = before->id;
  }
  topics_.on_image(image_, !deleted.empty());
  if (deleted.empty()) return;
  const auto is_there = [&](const std::string& name, const TopicId& id) {
    const auto found = deleted.find(name);
    return found == deleted.end() || (!id.is_zero() && id != found->second);
  };
  for (auto& [id, led] : led_) {
    if (!logs_.is_loaded(id)) continue;
    led.groups->begin(now_);
    led.groups->forget_topics(is_there, Duration(0));
    pass_on_actions(id, led);
  }
}

void GroupHost::on_resigned(const TopicPartitionId& id) {
  Led& led = led_.at(id);
  led.groups->begin(now_);
  led.groups->resign();
  pass_on_actions(id, led);
  led_.erase(id);
}

// --- Answers of partitions ---

void GroupHost::on(const OffsetLookupResponse& answer) {
  Asked asked;
  if (Led* const led = questions_.take(answer.token, led_, asked))
    forget_if_read(asked, *led, answer);
}

void GroupHost::on(const ShardFetchResponse& answer) {
  if (owner_of_token(answer.token) == TokenOwner::kGroupArchive)
    return archive_.on(answer, now_.mono);
  Asked asked;
  if (Led* const led = questions_.take(answer.token, led_, asked))
    forget_if_deleted(asked, *led, answer.parts.front());
}

// --- Loading ---

void GroupHost::on_reset(const TopicPartitionId& id, LeaderEpoch epoch) {
  Led& led = led_[id];
  led.epoch = epoch;
  led.groups = std::make_unique<GroupCoordinator>(config_, topics_, random_.fork());
}

void GroupHost::on_end_known(const TopicPartitionId& id) {
  output_.group_store_jobs.push_back(
      {questions_.add({id, led_.at(id).epoch}), id, GroupStoreJob::Load()});
}

void GroupHost::on(const GroupStoreDone& done) {
  if (owner_of_token(done.token) == TokenOwner::kGroupArchive) return archive_.on(done, now_.mono);
  Asked asked;
  Led* const led = questions_.take(done.token, led_, asked);
  if (led == nullptr) return;
  if (done.error) return logs_.read_from(asked.id, StoredEnd());
  for (const auto& [key, value] : done.records)
    static_cast<void>(led->groups->replay(key.view(), value.view()));
  logs_.read_from(asked.id, done.stored);
}

/// Records of the future, and others that cannot be decoded, are passed over: one of them must not
/// cost all groups of the partition their offsets.
Status GroupHost::on_batch(const TopicPartitionId& id, const kafka::BatchHeader& header,
                           ByteView batch, Offset from) {
  GroupCoordinator& groups = *led_.at(id).groups;
  if (const auto marker = kafka::read_marker(header, batch)) groups.on_marker(*marker);
  const ProducerId producer = header.is_transactional() ? header.producer_id : kNoProducerId;
  return visit_records(header, batch, from, [&](ByteView key, std::optional<ByteView> value) {
    static_cast<void>(groups.replay(key, value, producer));
  });
}

void GroupHost::on_marker(const TopicPartitionId& id, LeaderEpoch epoch,
                          const kafka::TransactionMarker& marker) {
  const auto found = led_.find(id);
  if (found != led_.end() && found->second.epoch == epoch) found->second.groups->on_marker(marker);
}

void GroupHost::on_loaded(const TopicPartitionId& id) {
  Led& led = led_.at(id);
  led.next_expiry = now_.mono + config_.retention_check;
  led.groups->begin(now_);
  led.groups->on_loaded();
  led.groups->forget_topics(is_topic_there(), Duration(0));
  pass_on_actions(id, led);
}

// --- Requests ---

void GroupHost::on_ask(const GroupCoordinatorRequest& ask) {
  const GroupReplyAddress from{ask.reply_to.shard.value(), ask.reply_to.token, ask.slot};
  if (const KafkaError error = logs_.refusal(ask.id); error != KafkaError::kNone) {
    output_.messages.emplace_back(
        ask.reply_to.shard, ShardMessage{GroupCoordinatorResponse{ask.reply_to.token, ask.slot,
                                                                  refusal(ask.request, error)}});
    return;
  }
  Led& led = led_.at(ask.id);
  led.groups->begin(now_);
  led.groups->on_request(from, ask.client, ask.version, ask.request);
  pass_on_actions(ask.id, led);
}

void GroupHost::on_ask(const ShardGroupsRequest& ask) {
  ShardGroupsResponse answer{ask.reply_to.token, ask.slot, KafkaError::kNone, {}};
  for (const auto& [id, led] : led_) {
    if (logs_.is_loaded(id)) {
      led.groups->list(ask.states, answer.groups);
    } else {
      answer.error = KafkaError::kCoordinatorLoadInProgress;
    }
  }
  output_.messages.emplace_back(ask.reply_to.shard, ShardMessage{std::move(answer)});
}

void GroupHost::pass_on_actions(const TopicPartitionId& id, Led& led) {
  GroupActions& actions = led.groups->actions();
  for (const auto& one : actions.take_appends()) logs_.append(id, one);
  for (auto& [to, response] : actions.take_answers()) {
    output_.messages.emplace_back(
        ShardIndex(to.shard),
        ShardMessage{GroupCoordinatorResponse{to.token, to.slot, std::move(response)}});
  }
  for (auto& rebalance : actions.take_rebalances()) {
    output_.rebalances.push_back(std::move(rebalance));
    ++rebalance_count_;
  }
}

void GroupHost::on_outcome(const TopicPartitionId& id, std::uint64_t number,
                           const std::optional<Error>& error) {
  Led& led = led_.at(id);
  led.groups->begin(now_);
  led.groups->on_outcome(number, error_of_store(error));
  pass_on_actions(id, led);
}

// --- Time ---

void GroupHost::tell_progress() {
  next_news_ = now_.mono + kGroupProgressInterval;
  const auto* const offsets = image_->topic(std::string_view(kOffsetsTopic));
  if (offsets == nullptr) return;
  const auto committed = [&](const std::string& group, const std::string& topic,
                             PartitionIndex partition) -> std::optional<Offset> {
    const auto count = static_cast<std::int32_t>(offsets->partitions.size());
    const auto led = led_.find({offsets->id, offsets_partition_of(group, count)});
    if (led == led_.end() || !logs_.is_loaded(led->first)) return std::nullopt;
    return led->second.groups->committed(group, {topic, partition});
  };
  for (auto& [leader, news] : group_progress_news(*image_, committed))
    output_.replica_messages.emplace_back(leader, std::move(news));
}

void GroupHost::on_tick() {
  if (image_ != nullptr && now_.mono >= next_news_) tell_progress();
  ask_for_lags();
  archive_.on_tick(now_.mono);
  logs_.on_tick();
  topics_.on_tick();
  for (auto& [id, led] : led_) {
    if (!logs_.is_loaded(id)) continue;
    led.groups->begin(now_);
    led.groups->on_tick();
    pass_on_actions(id, led);
    if (led.next_expiry <= now_.mono) look_for_old_offsets(id, led);
  }
}

std::size_t GroupHost::group_count() const {
  std::size_t groups = 0;
  for (const auto& [id, led] : led_) groups += led.groups->group_count();
  return groups;
}

std::string GroupHost::describe() const {
  return fmt::format("{} groups in {} partitions, {} of them loading", group_count(), led_.size(),
                     logs_.loading_count());
}

}  // namespace millrace::broker
