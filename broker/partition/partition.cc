#include "broker/partition/partition.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/planted.h"
#include "broker/topic_traits.h"

namespace millrace::broker {

Error end_not_known() {
  return {ErrorCode::kOffsetNotAvailable,
          "the new leader does not know yet how far its records are committed"};
}

Partition::Partition(TopicPartitionId id, std::string topic, NodeId self,
                     std::unique_ptr<storage::Log> log, const ReplicaSurroundings& around)
    : id_(id),
      topic_(std::move(topic)),
      self_(self),
      around_(around),
      log_(std::move(log)),
      following_(id) {
  if (log_) high_watermark_ = log_->checkpointed_high_watermark();
}

Status Partition::check_leader(LeaderEpoch asked) const {
  if (asked != kNoLeaderEpoch && asked != role_.leader_epoch) {
    return fail(
        asked < role_.leader_epoch ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch,
        fmt::format("leader epoch {} was asked for, {}-{} is in epoch {}", asked.value(), topic_,
                    id_.partition.value(), role_.leader_epoch.value()));
  }
  if (!is_leader()) {
    return fail(
        ErrorCode::kNotLeaderOrFollower,
        fmt::format("node {} leads {}-{}", role_.leader.value(), topic_, id_.partition.value()));
  }
  return check_log();
}

Status Partition::check_log() const {
  if (log_ && !fenced_) return {};
  return fail(ErrorCode::kStorageError,
              fmt::format("{}-{} has no usable log on this node{}", topic_, id_.partition.value(),
                          fenced_ ? ": " + fenced_->message : ""));
}

Status Partition::check_reader(LeaderEpoch asked, bool from_follower) const {
  const bool is_same_epoch = asked == kNoLeaderEpoch || asked == role_.leader_epoch;
  const bool may_follow = from_follower && !is_leader() && is_same_epoch;
  return may_follow && log_ && !fenced_ ? Status() : check_leader(asked);
}

Status Partition::check_contact() const {
  // Coordinators stay until the leader epoch ends.
  const bool steps_down = around_.is_stepping_down &&
                          std::cmp_greater(role_.isr.size(), role_.min_insync_replicas) &&
                          !is_internal_topic(topic_);
  if (!steps_down && (!around_.is_isolated || !has_other_candidate(role_.isr, role_.elr, self_)))
    return {};
  if (around_.is_disk_slow) {
    return fail(ErrorCode::kNotLeaderOrFollower,
                fmt::format("the disk of node {} is slow, and another node is to lead {}-{}",
                            self_.value(), topic_, id_.partition.value()));
  }
  return fail(ErrorCode::kNotLeaderOrFollower,
              fmt::format("the controller does not answer node {}, and another one may lead {}-{} "
                          "by now",
                          self_.value(), topic_, id_.partition.value()));
}

void Partition::on_replaceable(ShardOutput& outbox) {
  if (!is_leader()) return;
  if (const Status contact = check_contact(); !contact)
    waiters_.fail_idempotent(contact.error(), answers(outbox));
}

/// Whether the partition takes records from clients now: this is decided nowhere else.
Status Partition::check_append(const AppendRequest& ask) const {
  RETURN_IF_ERROR(check_leader(ask.leader_epoch));
  RETURN_IF_ERROR(check_contact());
  if (hand_over_) {
    return fail(ErrorCode::kNotLeaderOrFollower,
                fmt::format("node {} is about to lead {}-{}; nothing was stored",
                            hand_over_->next.leader.value(), topic_, id_.partition.value()));
  }
  if (ask.acks == -1 && !followers_.replicas().has_min_isr()) {
    std::vector<std::int32_t> missing;
    for (const NodeId node : followers_.out_of_sync()) missing.push_back(node.value());
    return fail(ErrorCode::kNotEnoughReplicas,
                fmt::format("{} of at least {} replicas of {}-{} are in sync; nothing was stored; "
                            "out of sync: node {}",
                            role_.isr.size(), role_.min_insync_replicas, topic_,
                            id_.partition.value(), fmt::join(missing, ", ")));
  }
  return ask.marker ? check_marker(*ask.marker) : Status();
}

void Partition::refuse(const AppendRequest& ask, Error error, ShardOutput& outbox) const {
  // A leader that was replaced lacks what its producers have sent to the new one since.
  if (error.code == ErrorCode::kOutOfOrderSequence && !followers_.is_followed())
    error.code = ErrorCode::kNotLeaderOrFollower;
  outbox.send(ask.reply_to.shard,
              AppendResponse{ask.reply_to.token, ask.slot, std::move(error), kNoOffset,
                             kNoTimestamp, log_ ? log_->log_start() : kNoOffset});
}

void Partition::append(AppendRequest ask, Now now, ShardOutput& outbox) {
  if (Status allowed = check_append(ask); !allowed)
    return refuse(ask, std::move(allowed).error(), outbox);
  if (ask.transaction && needs_verification(ask.batch.header))
    return park(std::move(ask), now, outbox);
  store(std::move(ask), now, outbox);
}

/// Requires: check_append() allows it.
void Partition::store(AppendRequest ask, Now now, ShardOutput& outbox) {
  if (ask.follows_first_batch && log_->producers().find(ask.batch.header.producer_id) == nullptr) {
    // Not "out of order", which ends a producer that this log has forgotten.
    return refuse(
        ask,
        {ErrorCode::kNotLeaderOrFollower,
         fmt::format("{}-{} lacks the first batch of producer {}; nothing was stored", topic_,
                     id_.partition.value(), ask.batch.header.producer_id.value())},
        outbox);
  }
  const std::uint64_t bytes = ask.batch.bytes.size();
  const bool is_idempotent = ask.batch.header.base_sequence != kNoSequence &&
                             ask.batch.header.producer_id != kNoProducerId;
  const auto append_time =
      ask.stamp_append_time ? std::optional(now.wall) : std::optional<TimestampMs>();
  auto stored = log_->append(std::move(ask.batch), role_.leader_epoch, append_time, now.wall);
  if (!stored) return refuse(ask, std::move(stored).error(), outbox);
  if (ask.marker) {
    // A confirmation that is under way may be of the transaction that has ended now.
    verification_.ask_again(ask.marker->marker.producer.id);
    ask_coordinators(outbox);
  }
  AppendResponse answer{ask.reply_to.token,  ask.slot,         {}, stored->first_offset,
                        stored->append_time, log_->log_start()};
  const Offset end = stored->last_offset + 1;
  if (!stored->duplicate) {
    unwritten_.push_back({end, bytes});
    uncommitted_.push_back({end, bytes});
    unwritten_bytes_ += bytes;
  }
  waiters_.add({ask.reply_to, std::move(answer), end, ask.acks, ask.deadline, is_idempotent});
  if (stored->duplicate) advance(now, outbox);
}

Partition::ReadStart Partition::begin_read(const PartitionFetch& part, const ShardFetchRequest& ask,
                                           std::size_t max_bytes) {
  ReadStart start;
  start.part.slot = part.slot;
  const Status allowed = check_reader(part.current_leader_epoch, ask.from_follower);
  if (!allowed) {
    start.part.error = allowed.error();
    return start;
  }
  // Clients never see it fall: a new leader that does not know yet how far the records of earlier
  // ones are committed tells nothing.
  start.part.high_watermark = knows_end() ? high_watermark_ : kNoOffset;
  start.part.last_stable_offset = knows_end() ? last_stable_offset() : kNoOffset;
  start.part.log_start = log_->log_start();
  start.part.lowest_fetch_offset = log_->lowest_fetch_offset();
  const Offset offset = part.offset >= start.part.lowest_fetch_offset
                            ? std::max(part.offset, log_->log_start())
                            : part.offset;
  start.part.compaction = log_->compaction().marks;
  const Offset committed = ask.read_committed ? last_stable_offset() : high_watermark_;
  const Offset limit = planted(Bug::kReadBeyondHighWatermark) ? log_->written_end() : committed;
  // What is committed stays so, whoever leads; whether there is more the next leader knows.
  if (is_leader() && offset >= committed) {
    if (const Status contact = check_contact(); !contact) {
      start.part.error = contact.error();
      return start;
    }
  }
  auto plan = log_->plan_read(offset, limit, max_bytes);
  if (!plan) {
    start.part.error = std::move(plan).error();
    return start;
  }
  start.part.diverging = divergence(part);
  if (start.part.diverging) return start;
  start.part.has_more = plan->has_value();
  if (max_bytes > 0) start.plan = std::move(*plan);
  return start;
}

bool Partition::knows_end() const {
  return high_watermark_ >= epoch_start_ || planted(Bug::kEndToldTooEarly);
}

std::optional<storage::LeaderEpochCache::EpochEnd> Partition::divergence(
    const PartitionFetch& ask) const {
  if (ask.last_fetched_epoch == kNoLeaderEpoch) return std::nullopt;
  const auto end = log_->epochs().end_of(ask.last_fetched_epoch, log_->log_end());
  if (end.epoch == ask.last_fetched_epoch && end.end_offset >= ask.offset) return std::nullopt;
  return end;
}

void Partition::keep_index(const storage::ReadPlan& plan,
                           std::shared_ptr<storage::SegmentIndex> index) {
  if (log_) log_->install(plan, std::move(index));
}

bool Partition::is_outdated(const storage::ReadPlan& plan) const {
  return !log_ || log_->outdated(plan);
}

std::variant<OffsetLookupResponse, FindByTime> Partition::find_offset(
    const OffsetLookupRequest& ask) {
  constexpr std::int64_t kLatest = -1;
  constexpr std::int64_t kEarliest = -2;
  constexpr std::int64_t kMaxTimestamp = -3;
  constexpr std::int64_t kEarliestLocal = -4;
  OffsetLookupResponse answer{ask.reply_to.token, ask.slot, {}, {}};
  const Status allowed = check_reader(ask.current_leader_epoch, ask.from_follower);
  const Offset end = ask.read_committed ? last_stable_offset() : high_watermark_;
  TimestampMs wanted(ask.timestamp);
  if (!allowed) {
    answer.error = allowed.error();
  } else if (ask.needs_whole_log && log_->damage()) {
    const storage::Damage& damage = *log_->damage();
    answer.error = Error{ErrorCode::kStorageError,
                         fmt::format("{} is corrupt from offset {} on: {}", damage.file,
                                     damage.first_offset.value(), damage.what)};
  } else if (ask.from_follower) {
    // It may not have heard yet how far records are committed; in sync, it has all that are.
    answer.found = {log_->log_end(), kNoTimestamp, role_.leader_epoch};
    if (!contains(role_.isr, self_))
      answer.error = Error{ErrorCode::kOffsetNotAvailable, "the replica is not in sync"};
  } else if (ask.timestamp == kLatest && !knows_end()) {
    answer.error = end_not_known();
  } else if (ask.timestamp == kLatest) {
    answer.found = {end, kNoTimestamp, role_.leader_epoch};
  } else if (ask.timestamp == kEarliest || ask.timestamp == kEarliestLocal) {
    const Offset start = log_->log_start();
    answer.found = {start, kNoTimestamp, log_->epochs().epoch_at(start)};
  } else {
    if (ask.timestamp == kMaxTimestamp) wanted = log_->max_timestamp().timestamp;
    if (wanted < TimestampMs(0)) return answer;  // nothing there, or a tier that we do not have
    auto plans = log_->plan_find_by_time(wanted, end);
    if (!plans.empty()) return FindByTime{std::move(plans), wanted};
    if (!knows_end()) answer.error = end_not_known();
  }
  if (!answer.error)
    answer.markers_from = log_->producers().markers().skip_backward(answer.found.offset);
  return answer;
}

EpochEndResponse Partition::end_of_epoch(const EpochEndRequest& ask) const {
  EpochEndResponse answer{ask.reply_to.token, ask.slot, {}, {kNoLeaderEpoch, kNoOffset}};
  const Status allowed = check_leader(ask.current_leader_epoch);
  if (!allowed) {
    answer.error = allowed.error();
  } else if (ask.epoch > role_.leader_epoch && (!check_contact() || !followers_.is_followed())) {
    // The client may have read from this leader's successor, and would take "no such epoch" for a
    // log that was cut.
    answer.error = Error{
        ErrorCode::kUnknownLeaderEpoch,
        fmt::format("node {} has not heard of leader epoch {}", self_.value(), ask.epoch.value())};
  } else if (ask.epoch == role_.leader_epoch) {
    answer.end = {ask.epoch, log_->log_end()};  // also before the first record of this epoch
  } else {
    answer.end = log_->epochs().end_of(ask.epoch, log_->log_end());
  }
  return answer;
}

/// Every replica remembers them.
ProducerStateResponse Partition::producers(const ProducerStateRequest& ask) const {
  ProducerStateResponse answer{ask.reply_to.token, ask.slot, {}, {}};
  if (const Status allowed = check_log(); !allowed) {
    answer.error = allowed.error();
  } else {
    const auto& all = log_->producers().producers();
    answer.producers.assign(all.begin(), all.end());
  }
  return answer;
}

Status Partition::check_deletion(Offset asked, Offset upto) const {
  RETURN_IF_ERROR(check_leader(kNoLeaderEpoch));
  if (log_->config().compacts && !log_->config().delete_by_retention) {
    return fail(ErrorCode::kPolicyViolation,
                "cleanup.policy of topic " + topic_ +
                    " does not contain delete; records go only by compaction");
  }
  if (!knows_end() && (asked == kNoOffset || asked > high_watermark_)) {
    return fail(end_not_known());
  }
  if (upto >= Offset(0) && upto <= high_watermark_) return {};
  return fail(ErrorCode::kOffsetOutOfRange,
              fmt::format("offset {} is outside [0, {}]", asked.value(), high_watermark_.value()));
}

void Partition::delete_records(const AdvanceLogStartRequest& ask, ShardOutput& outbox) {
  AdvanceLogStartResponse answer{ask.reply_to.token, ask.slot, {}, kNoOffset};
  const Offset upto = ask.offset == kNoOffset ? high_watermark_ : ask.offset;
  if (const Status allowed = check_deletion(ask.offset, upto); !allowed) {
    answer.error = allowed.error();
    return outbox.send(ask.reply_to.shard, std::move(answer));
  }
  log_->delete_records(upto);
  deletions_.add({ask.reply_to.shard, std::move(answer), upto, ask.deadline});
  send_ends(outbox);
  complete_deletions(outbox);
}

/// Neither a crash nor the next leader may bring the records back.
void Partition::complete_deletions(ShardOutput& outbox) {
  if (deletions_.empty()) return;
  const Offset start = log_->durable_log_start();
  deletions_.complete(planted(Bug::kDeletionNotAwaited)
                          ? start
                          : followers_.log_start_everywhere(around_.brokers, start),
                      outbox);
}

std::uint64_t Partition::pop_below(std::deque<Appended>& appended, Offset end) {
  std::uint64_t bytes = 0;
  while (!appended.empty() && appended.front().end_offset <= end) {
    bytes += appended.front().bytes;
    appended.pop_front();
  }
  return bytes;
}

Offset Partition::acked_end() const {
  const bool counts_written =
      log_->config().durability == storage::Durability::kMemory || planted(Bug::kAckedBeforeSync);
  const Offset end = counts_written ? log_->written_end() : log_->durable_end();
  return log_->damage() ? std::min(end, log_->damage()->first_offset) : end;
}

void Partition::advance(Now now, ShardOutput& outbox) {
  if (!log_ || fenced_) return;
  unwritten_bytes_ -= pop_below(unwritten_, log_->written_end());
  if (is_leader()) {
    followers_.on_own_end(planted(Bug::kOwnEndNotAwaited) ? log_->log_end() : acked_end());
    maybe_advance_high_watermark();
    complete_produce_waiters(outbox);
    complete_deletions(outbox);
  } else {
    keep_high_watermark_in_log();
    follow_log_start();
    following_.set_slow(around_.is_disk_slow);
    following_.advance(*log_, acked_end(), now, outbox);
    keep_high_watermark_in_log();
  }
  log_->note_high_watermark(high_watermark_);
  maybe_end_hand_over(now, outbox);
}

void Partition::maybe_advance_high_watermark() {
  const Offset before = high_watermark_;
  high_watermark_ = followers_.replicas().high_watermark(before);
  CHECK_MSG(high_watermark_ >= before && high_watermark_ <= log_->log_end(), describe());
  growth_ += pop_below(uncommitted_, high_watermark_);
  if (log_->producers().has_closing_marker(before, high_watermark_)) has_ended_transaction_ = true;
}

/// Not only when the high watermark moved: acks 0 and 1 do not wait for it.
void Partition::complete_produce_waiters(ShardOutput& outbox) {
  const Offset committed = planted(Bug::kAnsweredAtOnce) ? acked_end() : high_watermark_;
  waiters_.complete({log_->written_end(), acked_end(), committed}, log_->log_start(),
                    answers(outbox));
}

void Partition::on_event(const storage::LogWritten& event, Now now, ShardOutput& outbox) {
  followers_.on_write(log_->written_end(), now.mono);
  log_->on_written(event);
  advance(now, outbox);
}

void Partition::on_event(const storage::LogDurable& event, Now now, ShardOutput& outbox) {
  log_->on_durable(event);
  advance(now, outbox);
}

void Partition::on_event(const storage::LogTruncated& event, Now now, ShardOutput& outbox) {
  log_->on_truncated(event);
  unreadable_.reset();  // what could not be read may be gone, and its place taken
  compaction_error_.reset();
  failed_compactions_ = 0;
  next_compaction_ = {};
  if (!is_leader() && !log_->truncating()) following_.on_truncated();
  maybe_start_epoch();
  advance(now, outbox);
}

void Partition::on_event(const storage::FileReplaced& /*event*/, Now /*now*/,
                         ShardOutput& /*outbox*/) {}

void Partition::on_event(const storage::SegmentSaved& event, Now /*now*/, ShardOutput& /*outbox*/) {
  log_->on_saved(event);
}

void Partition::on_event(const storage::SegmentsReplaced& event, Now /*now*/,
                         ShardOutput& /*outbox*/) {
  log_->on_replaced(event);
}

void Partition::on_event(const storage::LogWriteFailed& event, Now now, ShardOutput& outbox) {
  log_->on_write_failed(event);
  const Offset end = log_->log_end();
  const auto is_gone = [&](const Appended& appended) { return appended.end_offset > end; };
  for (const Appended& appended : unwritten_) {
    if (is_gone(appended)) unwritten_bytes_ -= appended.bytes;
  }
  std::erase_if(unwritten_, is_gone);
  std::erase_if(uncommitted_, is_gone);
  epoch_start_ = std::min(epoch_start_, end);
  waiters_.fail_from(end, event.error, answers(outbox));
  if (!is_leader()) following_.on_write_failed(outbox);
  advance(now, outbox);
}

void Partition::on_event(const storage::DirectoryFenced& event, Now /*now*/, ShardOutput& outbox) {
  fenced_ = event.error;
  if (log_) log_->on_fenced(event.error);
  unwritten_.clear();
  uncommitted_.clear();
  unwritten_bytes_ = 0;
  fail_waiters({ErrorCode::kStorageError,
                "the log directory failed and is out of use: " + event.error.message},
               outbox);
}

void Partition::fail_waiters(const Error& error, ShardOutput& outbox) {
  waiters_.fail_all(error, answers(outbox));
  deletions_.fail_all(error, outbox);
  fail_parked(error, outbox);
}

void Partition::retire(const Error& error, ShardOutput& outbox) {
  fail_waiters(error, outbox);
  following_.follow({}, own_epoch(), outbox);
}

void Partition::expire_waiters(MonotonicTime now, ShardOutput& outbox) {
  waiters_.expire(now, answers(outbox));
  deletions_.expire(now, outbox);
  refuse_parked(verification_.take_expired(now), kafka::KafkaError::kRequestTimedOut, now, outbox);
}

Offset Partition::skip_markers(Offset offset) const {
  return std::max(offset,
                  std::min(log_->producers().markers().skip_forward(offset), high_watermark_));
}

std::int64_t Partition::markers_before(Offset end) const {
  return end - log_->producers().markers().skip_backward(end);
}

/// A group's offset may be deleted only where every replica will remember that it was a marker.
Offset Partition::read_end_of_groups(MonotonicTime now) const {
  const Offset committed = readers_.read_end(log_->config().retention_groups, now);
  return log_->config().snapshots_markers ? skip_markers(committed) : committed;
}

void Partition::maintain(Now now) {
  if (!log_ || fenced_) return;
  // A follower's log begins where its leader's does.
  if (is_leader()) log_->apply_retention(now.wall, high_watermark_, read_end_of_groups(now.mono));
  log_->roll_if_old(now.wall);
  log_->expire_producers(now.wall);
}

void Partition::retry_after_no_space() {
  if (!log_ || !log_->refusal()) return;
  log_->resume();
  following_.on_room();  // also while it leads: it may follow again
}

void Partition::close() {
  if (!log_ || fenced_) return;
  log_->close();
}

std::vector<storage::WriteOp> Partition::take_ops() {
  return log_ ? log_->take_ops() : std::vector<storage::WriteOp>();
}

ProduceWaiters::Answer Partition::answers(ShardOutput& outbox) const {
  return [&outbox](ShardIndex to, AppendResponse answer) { outbox.send(to, std::move(answer)); };
}

bool Partition::is_offline() const {
  return !log_ || fenced_ || log_->damage();
}

std::string Partition::describe() const {
  std::string text = fmt::format(
      "partition {}-{} {} epoch={} leader={} hw={} replicas={} waiting={} unwritten={}{}{}", topic_,
      id_.partition.value(), id_.topic_id.to_string(), role_.leader_epoch.value(),
      role_.leader.value(), high_watermark_.value(),
      is_leader() ? followers_.describe() : following_.describe(), waiters_.size(),
      unwritten_bytes_, is_offline() ? " offline" : "",
      hand_over_ ? fmt::format(" next leader={}", hand_over_->next.leader.value()) : "");
  if (log_) text += "\n  " + log_->describe();
  return text;
}

}  // namespace millrace::broker
