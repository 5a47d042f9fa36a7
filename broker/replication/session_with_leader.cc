#include "broker/replication/session_with_leader.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"
#include "broker/replication/divergence.h"
#include "broker/replication/run_checksum.h"

namespace millrace::broker {

namespace {

/// One run of bytes; copies only what came in pieces.
SharedBytes as_one(const BytesChain& chain) {
  return chain.pieces().size() == 1 ? chain.pieces().front() : SharedBytes::own(chain.flatten());
}

LeaderEpoch last_epoch(const storage::Log& log) {
  return log.log_end() == log.log_start() ? kNoLeaderEpoch
                                          : log.epochs().epoch_at(log.log_end() - 1);
}

}  // namespace

void SessionWithLeader::follow(const Leader& leader, BrokerEpoch self, ShardOutput& outbox) {
  take_arrived_below(Offset(INT64_MAX));
  give_back(outbox);
  taken_ = {};  // what could not be sent was lost with the stream
  leader_ = leader;
  self_ = self;
  is_cut_blocked_ = false;
  wait({});
}

void SessionWithLeader::on_stream(bool is_connected) {
  leader_.is_connected = is_connected;
  if (is_connected) retry_at_ = {};
  if (state_ == State::kFollowing || state_ == State::kAttaching) wait({});
  arrived_.clear();
  taken_ = {};
}

void SessionWithLeader::wait(MonotonicTime until) {
  state_ = State::kWaiting;
  retry_at_ = until;
  cut_at_.reset();
}

void SessionWithLeader::advance(storage::Log& log, Offset acked_end, Now now, ShardOutput& outbox) {
  report(log, acked_end, outbox);
  if (state_ == State::kAttaching && now.mono >= retry_at_) wait({});  // no answer came
  if (state_ == State::kWaiting) maybe_attach(log, acked_end, now.mono, outbox);
  if (state_ == State::kTruncating) maybe_plan_cut(log, now.wall, outbox);
}

void SessionWithLeader::maybe_attach(storage::Log& log, Offset acked_end, MonotonicTime now,
                                     ShardOutput& outbox) {
  const bool is_settled = log.written_end() == log.log_end() &&
                          log.durable_log_start() == log.log_start() &&
                          (!log.truncating() || planted(Bug::kCutNotAwaited));
  if (leader_.node == kNoNode || !is_settled || now < retry_at_) return;
  if (log.refusal() && log.refusal()->code != ErrorCode::kNoSpace) return;
  if (log.damage()) return maybe_drop_damage(log);
  if (!leader_.is_connected) return;
  session_ = SessionNumber(session_.value() + 1);
  told_room_ = has_room_;
  told_slow_ = is_slow_;
  reported_end_ = acked_end;
  reported_start_ = log.log_start();
  outbox.replica_messages.emplace_back(leader_.node,
                                       AttachRequest{id_,
                                                     leader_.epoch,
                                                     session_,
                                                     self_,
                                                     log.log_start(),
                                                     last_epoch(log),
                                                     log.log_end(),
                                                     acked_end,
                                                     has_room_,
                                                     {kInSyncWindowBytes, kCatchUpWindowBytes},
                                                     log.compaction().marks.purged_end,
                                                     true,
                                                     is_slow_});
  state_ = State::kAttaching;
  retry_at_ = now + kAttachPatience;
}

/// What was damaged is fetched again.
void SessionWithLeader::maybe_drop_damage(storage::Log& log) {
  if (!is_expendable_) return;
  const Offset first = log.damage()->first_offset;
  if (first > log.log_start() && first < log.log_end()) {
    cut_at_ = first;
    state_ = State::kTruncating;
  } else {
    log.restart_at(log.log_start());
    state_ = State::kRestarting;
  }
}

void SessionWithLeader::on_answer(const AttachResponse& answer, storage::Log& log,
                                  Offset high_watermark, MonotonicTime now, ShardOutput& outbox) {
  if (!is_of_this_session(answer.leader_epoch, answer.session)) return;
  // The leader's log start may pass a follower that catches up.
  const bool is_expected = state_ == State::kAttaching ||
                           (state_ == State::kFollowing && answer.outcome == AttachOutcome::kReset);
  if (!is_expected) return;
  switch (answer.outcome) {
    case AttachOutcome::kStart:
      if (answer.offset != log.log_end())
        return refuse("starts at another offset than the log end told", now, outbox);
      if (planted(Bug::kCutAtHighWatermark) && session_ == SessionNumber(1)) {
        cut_at_ = high_watermark;
        state_ = State::kTruncating;
        return;
      }
      state_ = State::kFollowing;
      return;
    case AttachOutcome::kDiverged:
      return on_diverged(answer, log, high_watermark, now, outbox);
    case AttachOutcome::kReset:
      return on_reset(answer, log, now, outbox);
    case AttachOutcome::kFenced:
      return wait(now + kAttachPatience);  // metadata is on its way here
    case AttachOutcome::kUnknownEpoch:
    case AttachOutcome::kNotHere:
      return wait(now + kAttachRetry);
  }
}

/// Committed records are cut only where this replica is neither in sync nor eligible: an operator
/// has let another lead that lacked them.
void SessionWithLeader::on_diverged(const AttachResponse& answer, storage::Log& log,
                                    Offset high_watermark, MonotonicTime now, ShardOutput& outbox) {
  const Offset end = truncation_point(log.epochs(), log.log_end(), answer.epoch, answer.offset);
  if (is_expendable_ && end < log.log_start()) {
    if (log.written_end() != log.log_end()) return wait(now);  // told again when all is written
    log.restart_at(end);
    state_ = State::kRestarting;
    return;
  }
  if (!is_expendable_ && (end < high_watermark || end < log.log_start())) {
    return refuse(fmt::format("would cut committed records from offset {} on, the high watermark "
                              "is {}",
                              end.value(), high_watermark.value()),
                  now, outbox);
  }
  if (end >= log.log_end()) return refuse("names a divergence where there is none", now, outbox);
  cut_at_ = end;
  state_ = State::kTruncating;
}

void SessionWithLeader::on_reset(const AttachResponse& answer, storage::Log& log, MonotonicTime now,
                                 ShardOutput& outbox) {
  if (answer.offset < Offset(0)) return refuse("begins before all offsets", now, outbox);
  // Nobody whose records are needed is told to drop them. Metadata that says otherwise may be on
  // its way here.
  const bool is_empty = log.log_start() == log.log_end();
  if (!is_empty && !is_expendable_) return wait(now + kAttachPatience);
  if (log.written_end() != log.log_end()) return wait(now);  // told again when all is written
  take_arrived_below(Offset(INT64_MAX));
  give_back(outbox);
  log.restart_at(answer.offset, answer.markers_before);
  state_ = State::kRestarting;
}

void SessionWithLeader::maybe_plan_cut(storage::Log& log, TimestampMs wall, ShardOutput& outbox) {
  if (locating_ || log.truncating() || log.written_end() != log.log_end()) return;
  if (*cut_at_ >= log.log_end()) return wait({});  // what was to go is gone
  locating_ = cut_at_;
  outbox.cuts.push_back({id_, log.plan_truncate(*cut_at_, wall)});
}

void SessionWithLeader::on_cut(Result<storage::Cut> cut, storage::Log& log, Now now,
                               ShardOutput& outbox) {
  const auto located = std::exchange(locating_, std::nullopt);
  if (state_ != State::kTruncating || located != cut_at_) return;  // another leader has come
  if (!cut && is_expendable_ && log.damage()) {                    // more of it than was known
    log.restart_at(log.log_start());
    state_ = State::kRestarting;
    return;
  }
  if (!cut && says_unreadable(cut.error()) && !log.damage()) {
    if (*located < log.log_start() || *located >= log.log_end()) return wait({});
    outbox.unreadable.push_back({id_, *located, cut.error()});
    is_cut_blocked_ = true;
    return wait(now.mono + kAttachPatience);
  }
  if (!cut) return refuse("cannot be cut: " + cut.error().message, now.mono, outbox);
  // Not cut: the log changed since the plan, and advance() plans again.
  const bool is_settled = log.written_end() == log.log_end() && !log.truncating();
  if (is_settled && cut->end < log.log_end()) static_cast<void>(log.truncate(*cut));
}

void SessionWithLeader::on_truncated() {
  is_cut_blocked_ = false;
  if (state_ == State::kTruncating || state_ == State::kRestarting) wait({});
}

Status SessionWithLeader::append(const ReplicaData& data, storage::Log& log, TimestampMs wall) {
  if (data.batches.empty()) return {};
  const SharedBytes run = as_one(data.batches);
  if (run_checksum(id_, run.view()) != data.checksum)
    return fail(ErrorCode::kCorruptMessage, "the data does not match its checksum");
  // Records that the leader's log has lost before they came here.
  const auto if_missed = [&](Offset end) { return data.from < end ? end : Offset(0); };
  log.note_compaction(
      {if_missed(data.compaction.reason_end), if_missed(data.compaction.purged_end)});
  ASSIGN_OR_RETURN(const Offset end, log.append_replicated(run, wall));
  arrived_.push_back({end, data.data_class, data.batches.size()});
  return {};
}

std::optional<SessionWithLeader::LeaderState> SessionWithLeader::on_data(const ReplicaData& data,
                                                                         storage::Log& log, Now now,
                                                                         ShardOutput& outbox) {
  const bool fits = is_of_this_session(data.leader_epoch, data.session) &&
                    state_ == State::kFollowing && data.from == log.log_end();
  Status stored;
  if (fits) stored = append(data, log, now.wall);
  if (fits && stored) return LeaderState{data.high_watermark, data.log_start};
  take(data.data_class, data.batches.size());
  give_back(outbox);
  if (!stored && stored.error().code == ErrorCode::kNoSpace) {
    has_room_ = false;
    wait({});
  } else if (!stored) {
    refuse(stored.error().message, now.mono, outbox);
  }
  return std::nullopt;
}

void SessionWithLeader::report(const storage::Log& log, Offset acked_end, ShardOutput& outbox) {
  take_arrived_below(log.written_end());
  const bool has_news = acked_end > reported_end_ || log.durable_log_start() > reported_start_ ||
                        is_slow_ != told_slow_;
  if (state_ == State::kFollowing && has_news) {
    reported_end_ = std::max(reported_end_, acked_end);
    reported_start_ = log.durable_log_start();
    told_slow_ = is_slow_;
    send_acks(true, outbox);
  } else if (taken_[0] + taken_[1] >= kTakenBytesUntold) {
    give_back(outbox);
  }
}

void SessionWithLeader::on_write_failed(ShardOutput& outbox) {
  has_room_ = false;
  take_arrived_below(Offset(INT64_MAX));
  give_back(outbox);
  if (state_ == State::kFollowing || state_ == State::kAttaching) wait({});
}

void SessionWithLeader::on_room() {
  has_room_ = true;
  if (!told_room_ && (state_ == State::kFollowing || state_ == State::kAttaching)) wait({});
}

void SessionWithLeader::refuse(const std::string& what, MonotonicTime now, ShardOutput& outbox) {
  outbox.refused.push_back(
      {ErrorCode::kCorrupt,
       fmt::format("what node {} says of partition {} of topic {} {}", leader_.node.value(),
                   id_.partition.value(), id_.topic_id.to_string(), what)});
  wait(now + kAttachPatience);
}

void SessionWithLeader::take(DataClass data_class, std::uint64_t bytes) {
  taken_[static_cast<std::size_t>(data_class)] += bytes;
}

void SessionWithLeader::take_arrived_below(Offset end) {
  for (; !arrived_.empty() && arrived_.front().end_offset <= end; arrived_.pop_front())
    take(arrived_.front().data_class, arrived_.front().bytes);
}

/// One for each class that has something to give back; at least one when there is news.
void SessionWithLeader::send_acks(bool has_news, ShardOutput& outbox) {
  for (const DataClass data_class : {DataClass::kInSync, DataClass::kCatchUp}) {
    auto& bytes = taken_[static_cast<std::size_t>(data_class)];
    if (bytes == 0 && !has_news) continue;
    if (leader_.is_connected) {
      outbox.replica_messages.emplace_back(
          leader_.node, ReplicaAck{id_, leader_.epoch, session_, reported_end_, data_class, bytes,
                                   reported_start_, is_slow_});
    }
    bytes = 0;
    has_news = false;
  }
}

std::string SessionWithLeader::describe() const {
  static constexpr std::array kNames{"waiting", "attaching", "following", "truncating",
                                     "restarting"};
  return fmt::format("{} leader={} epoch={} session={} acked={}{}{}",
                     kNames[static_cast<std::size_t>(state_)], leader_.node.value(),
                     leader_.epoch.value(), session_.value(), reported_end_.value(),
                     leader_.is_connected ? "" : " disconnected", has_room_ ? "" : " full");
}

}  // namespace millrace::broker
