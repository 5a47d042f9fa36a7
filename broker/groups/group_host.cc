#include "broker/groups/group_host.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/groups/java_text.h"
#include "broker/limits.h"
#include "broker/planted.h"
#include "proto/kafka/records/batch_builder.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

constexpr std::int64_t kLatest = -1;
constexpr std::chrono::milliseconds kAskAgain{50};

/// What a member is told when its records are not stored.
KafkaError error_of_store(const std::optional<Error>& error) {
  if (!error) return KafkaError::kNone;
  switch (error->code) {
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kFencedLeaderEpoch:
      return KafkaError::kNotCoordinator;
    case ErrorCode::kMessageTooLarge:
      return KafkaError::kInvalidCommitOffsetSize;
    default:
      return KafkaError::kCoordinatorNotAvailable;
  }
}

}  // namespace

PartitionIndex offsets_partition_of(const std::string& group_id, std::int32_t partitions) {
  CHECK(partitions > 0);
  return PartitionIndex((java_hash(group_id) & INT32_MAX) % partitions);
}

// --- Which partitions are led here ---

void GroupHost::on_metadata(const MetadataView& metadata, NodeId self) {
  node_ = self;
  notice_deleted_topics(metadata.shared_image());
  const controller::Topic* const topic = image_->topic(std::string_view(kOffsetsTopic));
  const auto led_in = [&](const TopicPartitionId& id) -> std::optional<LeaderEpoch> {
    const controller::Partition* const state = image_->partition(id);
    if (state == nullptr || state->leader != self) return std::nullopt;
    return state->leader_epoch;
  };
  for (auto at = led_.begin(); at != led_.end();) {
    const bool is_same = led_in(at->first) == at->second.epoch || planted(Bug::kGroupsKept);
    if (!is_same) resign(at->first, at->second);
    at = is_same ? std::next(at) : led_.erase(at);
  }
  std::set<TopicPartitionId> hosted;
  for (std::size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
    const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
    const bool has_replica = contains(topic->partitions[i].replicas, self);
    if (!has_replica || shard_of(id, shard_count_) != self_) continue;
    hosted.insert(id);
    const auto epoch = led_in(id);
    if (!epoch || led_.contains(id)) continue;
    Led& led = led_[id];
    led.epoch = *epoch;
    led.groups = std::make_unique<GroupCoordinator>(config_, random_.fork());
    ask_end(id, led);
  }
  archive_.on_hosted(hosted);
}

void GroupHost::notice_deleted_topics(const controller::ImagePtr& image) {
  const controller::ImagePtr before = std::exchange(image_, image);
  if (before == nullptr || led_.empty()) return;
  std::map<std::string, TopicId> deleted;
  for (const auto* topic : before->topics()) {
    if (image->topic(topic->id) == nullptr) deleted[topic->name] = topic->id;
  }
  if (deleted.empty()) return;
  const auto is_there = [&](const std::string& name, const TopicId& id) {
    const auto found = deleted.find(name);
    return found == deleted.end() || (!id.is_zero() && id != found->second);
  };
  for (auto& [id, led] : led_) {
    if (!led.is_loaded) continue;
    led.groups->begin(now_);
    led.groups->forget_topics(is_there, Duration(0));
    pass_on_actions(id, led);
  }
}

void GroupHost::resign(const TopicPartitionId& id, Led& led) {
  led.groups->begin(now_);
  led.groups->resign();
  pass_on_actions(id, led);
}

// --- Loading ---

Asker GroupHost::ask_about(const TopicPartitionId& id, const Led& led, std::uint64_t append) {
  const std::uint64_t token = kTokens | ++last_token_;
  asked_[token] = {id, led.epoch, append};
  return {self_, token};
}

GroupHost::Led* GroupHost::led_by(std::uint64_t token, Asked& asked) {
  const auto known = asked_.extract(token);
  if (known.empty()) return nullptr;
  asked = known.mapped();
  const auto found = led_.find(asked.id);
  const bool is_current = found != led_.end() && found->second.epoch == asked.epoch;
  return is_current ? &found->second : nullptr;
}

void GroupHost::ask_end(const TopicPartitionId& id, Led& led) {
  led.ask_again.reset();
  messages_.emplace_back(
      self_, ShardMessage{OffsetAsk{ask_about(id, led), 0, id, led.epoch, kLatest, false}});
}

void GroupHost::on(const OffsetAnswer& answer) {
  Asked asked;
  Led* const led = led_by(answer.token, asked);
  if (led == nullptr) return;
  if (!asked.old.empty()) return forget_if_read(asked, *led, answer);
  if (answer.error) {
    led->ask_again = now_.mono + kAskAgain;
    return;
  }
  led->end = answer.found.offset;
  begin_anew(*led, Offset(0));
  jobs_.push_back({ask_about(asked.id, *led).token, asked.id, GroupStoreJob::Load()});
}

void GroupHost::on(const GroupStoreDone& done) {
  if (GroupArchive::is_own(done.token)) return archive_.on(done, now_.mono);
  Asked asked;
  Led* const led = led_by(done.token, asked);
  if (led == nullptr) return;
  // Without a store everything comes from the log.
  if (!done.error) {
    for (const auto& [key, value] : done.records)
      static_cast<void>(led->groups->replay(key.view(), value.view()));
    led->read = done.stored;
    // One question at least, which tells whether the log has that end in that epoch.
    led->fits_log = done.stored == StoredEnd();
  }
  if (led->read.end > *led->end) begin_anew(*led, Offset(0));
  read_on(asked.id, *led);
}

void GroupHost::begin_anew(Led& led, Offset from) {
  led.groups = std::make_unique<GroupCoordinator>(config_, random_.fork());
  led.read = {from, kNoLeaderEpoch};
  led.fits_log = true;
}

void GroupHost::read_on(const TopicPartitionId& id, Led& led) {
  const bool is_whole = led.read.end >= *led.end && led.fits_log;
  if (is_whole || planted(Bug::kGroupsNotLoaded)) {
    led.is_loaded = true;
    led.next_expiry = now_.mono + config_.retention_check;
    led.groups->begin(now_);
    led.groups->on_loaded();
    led.groups->forget_topics(is_topic_there(), Duration(0));
    return pass_on_actions(id, led);
  }
  FetchAsk ask;
  ask.asker = ask_about(id, led);
  ask.parts.push_back({0, id, led.epoch, led.read.epoch, led.read.end, kGroupReadBytes});
  ask.max_bytes = kGroupReadBytes;
  ask.first_batch_bytes_max = SIZE_MAX;
  messages_.emplace_back(self_, ShardMessage{std::move(ask)});
}

void GroupHost::on(const FetchAnswer& answer) {
  if (GroupArchive::is_own(answer.token)) return archive_.on(answer, now_.mono);
  Asked asked;
  Led* const led = led_by(answer.token, asked);
  if (led == nullptr) return;
  const FetchedPart& part = answer.parts.front();
  if (!asked.old.empty()) return forget_if_deleted(asked, *led, part);
  const bool is_outside = part.error && part.error->code == ErrorCode::kOffsetOutOfRange;
  if (led->read.end <= part.log_start) led->purged_end = part.compaction.purged_end;
  // Groups and offsets that were deleted would stay for ever: their deletions are compacted away.
  const bool lacks_deletions =
      part.compaction.has_lost_deletions_for(led->read.end, led->purged_end);
  if (part.diverging || is_outside || lacks_deletions) {
    begin_anew(*led, part.log_start);
    return read_on(asked.id, *led);
  }
  // Records of the future, and others that cannot be read, are passed over: one of them must not
  // cost all groups of the partition their offsets.
  const auto read = part.error ? Result<StoredEnd>(fail(*part.error))
                               : visit_records(part.records, led->read.end,
                                               [&](ByteView key, std::optional<ByteView> value) {
                                                 static_cast<void>(led->groups->replay(key, value));
                                               });
  if (!read) {
    led->ask_again = now_.mono + kAskAgain;
    return;
  }
  // An empty answer has no epoch of its own.
  led->read = part.records.empty() ? StoredEnd{read->end, led->read.epoch} : *read;
  led->fits_log = true;
  read_on(asked.id, *led);
}

// --- Requests ---

bool GroupHost::may_be_replaced(const TopicPartitionId& id) const {
  const controller::Partition* const state = image_->partition(id);
  return is_isolated_ && state != nullptr && has_other_candidate(state->isr, state->elr, node_);
}

void GroupHost::on_ask(const GroupAsk& ask) {
  const GroupAsker from{ask.asker.shard.value(), ask.asker.token, ask.slot};
  const auto found = led_.find(ask.id);
  const bool is_coordinator = found != led_.end() && !may_be_replaced(ask.id);
  if (!is_coordinator || !found->second.is_loaded) {
    const KafkaError error =
        !is_coordinator ? KafkaError::kNotCoordinator : KafkaError::kCoordinatorLoadInProgress;
    messages_.emplace_back(ask.asker.shard, ShardMessage{GroupAnswer{ask.asker.token, ask.slot,
                                                                     refusal(ask.request, error)}});
    return;
  }
  Led& led = found->second;
  led.groups->begin(now_);
  led.groups->on_request(from, ask.client, ask.version, ask.request);
  pass_on_actions(ask.id, led);
}

void GroupHost::on_ask(const ListGroupsAsk& ask) {
  ListGroupsAnswer answer{ask.asker.token, ask.slot, KafkaError::kNone, {}};
  for (const auto& [id, led] : led_) {
    if (led.is_loaded) {
      led.groups->list(ask.states, answer.groups);
    } else {
      answer.error = KafkaError::kCoordinatorLoadInProgress;
    }
  }
  messages_.emplace_back(ask.asker.shard, ShardMessage{std::move(answer)});
}

void GroupHost::pass_on_actions(const TopicPartitionId& id, Led& led) {
  GroupActions& actions = led.groups->actions();
  for (const auto& one : actions.take_appends()) append(id, led, one);
  for (auto& [to, response] : actions.take_answers()) {
    messages_.emplace_back(ShardIndex(to.shard),
                           ShardMessage{GroupAnswer{to.token, to.slot, std::move(response)}});
  }
  for (auto& rebalance : actions.take_rebalances()) {
    rebalances_.push_back(std::move(rebalance));
    ++rebalance_count_;
  }
}

void GroupHost::append(const TopicPartitionId& id, const Led& led,
                       const GroupActions::Append& append) {
  kafka::BatchBuilder builder;
  for (const GroupRecord& record : append.records) {
    builder.add(now_.wall, record.key.view(),
                record.value ? std::optional(record.value->view()) : std::nullopt);
  }
  AppendAsk ask;
  ask.asker = ask_about(id, led, append.number);
  const auto refuse = [&](ErrorCode code, const char* why) {
    AppendAnswer refused;
    refused.token = ask.asker.token;
    refused.error = Error{code, why};
    messages_.emplace_back(self_, ShardMessage{std::move(refused)});
  };
  if (builder.body_bytes() > kGroupBatchBytesMax)
    return refuse(ErrorCode::kMessageTooLarge, "more than one batch of groups may have");
  if (append.bytes_before > kUndecidedGroupBytesMax)
    return refuse(ErrorCode::kLimitReached, "too many records wait for their replicas");
  const SharedBytes bytes = builder.build();
  const auto header = kafka::parse_batch_header(bytes.view());
  CHECK_MSG(header.has_value(), header.error().message);
  ask.id = id;
  ask.batch = {*header, bytes};
  ask.deadline = kUntilDecided;
  messages_.emplace_back(self_, ShardMessage{std::move(ask)});
}

void GroupHost::on(const AppendAnswer& answer) {
  Asked asked;
  Led* const led = led_by(answer.token, asked);
  if (led == nullptr) return;
  led->groups->begin(now_);
  led->groups->on_outcome(asked.append, error_of_store(answer.error));
  pass_on_actions(asked.id, *led);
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
    if (led == led_.end() || !led->second.is_loaded) return std::nullopt;
    return led->second.groups->committed(group, {topic, partition});
  };
  for (auto& [leader, news] : group_progress_news(*image_, committed))
    for_leaders_.emplace_back(leader, std::move(news));
}

void GroupHost::on_tick() {
  if (image_ != nullptr && now_.mono >= next_news_) tell_progress();
  ask_for_lags();
  archive_.on_tick(now_.mono);
  for (auto& [id, led] : led_) {
    if (led.is_loaded) {
      led.groups->begin(now_);
      led.groups->on_tick();
      pass_on_actions(id, led);
      if (led.next_expiry <= now_.mono) look_for_old_offsets(id, led);
    } else if (led.ask_again && *led.ask_again <= now_.mono) {
      ask_end(id, led);
    }
  }
}

std::vector<std::pair<ShardIndex, ShardMessage>> GroupHost::take_messages() {
  auto messages = std::exchange(messages_, {});
  for (auto& each : archive_.take_messages()) messages.push_back(std::move(each));
  return messages;
}

std::vector<GroupStoreJob> GroupHost::take_jobs() {
  auto jobs = std::exchange(jobs_, {});
  for (auto& each : archive_.take_jobs()) jobs.push_back(std::move(each));
  return jobs;
}

std::size_t GroupHost::group_count() const {
  std::size_t groups = 0;
  for (const auto& [id, led] : led_) groups += led.groups->group_count();
  return groups;
}

std::string GroupHost::describe() const {
  std::size_t loading = 0;
  for (const auto& [id, led] : led_) {
    loading += led.is_loaded ? 0 : 1;
  }
  return fmt::format("{} groups in {} partitions, {} of them loading", group_count(), led_.size(),
                     loading);
}

}  // namespace millrace::broker
