#include <fmt/format.h>

#include <algorithm>

#include "broker/partition/partition.h"
#include "broker/planted.h"
#include "broker/replication/divergence.h"
#include "broker/replication/run_checksum.h"

/// What a partition says to its other replicas, and hears from them.
namespace millrace::broker {

namespace {

ByteView one_run(const BytesChain& chain, std::vector<std::uint8_t>& flat) {
  if (chain.pieces().size() == 1) return chain.pieces().front().view();
  flat = chain.flatten();
  return flat;
}

}  // namespace

// --- As leader ---

void Partition::on_replica(NodeId from, const AttachRequest& ask, Now now, ShardOutput& outbox) {
  if (ask.leader_epoch > role_.leader_epoch) {
    early_attaches_.insert_or_assign(from, ask);
    return advance(now, outbox);
  }
  // Who has handed over and goes waits for nothing; the replica that may take its place would take
  // the answer for its own.
  if (ask.broker_epoch == kNoBrokerEpoch) return;
  AttachResponse answer{id_, ask.leader_epoch, ask.session, AttachOutcome::kNotHere, {}, {}};
  if (ask.leader_epoch < role_.leader_epoch) {
    answer.outcome = AttachOutcome::kFenced;
  } else if (check_leader(ask.leader_epoch) && !log_->damage()) {
    const Attachment attachment = compare_logs(log_->epochs(), feed_start(), log_->log_end(),
                                               {ask.log_start, ask.log_end, ask.last_epoch});
    answer.outcome = attachment.outcome;
    answer.offset = attachment.offset;
    answer.epoch = attachment.epoch;
    if (answer.outcome == AttachOutcome::kReset)
      answer.markers_before = markers_before(answer.offset);
    if (answer.outcome == AttachOutcome::kStart &&
        (is_superseded(around_.brokers, from, ask.broker_epoch) ||
         !followers_.attach(from, ask, log_->written_end(), now.mono,
                            log_->compaction().marks.purged_end))) {
      answer.outcome = AttachOutcome::kNotHere;
    }
    // It is told of both ends, also where nothing is written any more.
    if (answer.outcome == AttachOutcome::kStart && !planted(Bug::kIdleEndsNotTold))
      moved_ends_ = {kNoOffset, kNoOffset};
  }
  outbox.replica_messages.emplace_back(from, answer);
  advance(now, outbox);
}

void Partition::on_replica(NodeId from, const ReplicaAck& ack, Now now, ShardOutput& outbox) {
  if (ack.leader_epoch != role_.leader_epoch || !is_leader() || !log_) return;
  if (followers_.on_ack(from, ack, log_->written_end(), now.mono)) advance(now, outbox);
}

void Partition::on_replica(NodeId /*from*/, const GroupProgress& progress, Now now,
                           ShardOutput& /*outbox*/) {
  if (is_leader()) readers_.on_told(progress.group, progress.committed, now.mono);
}

std::optional<storage::ReadPlan> Partition::begin_feed(NodeId follower, std::size_t bytes_max,
                                                       ShardOutput& outbox) {
  if (!is_leader() || !log_ || fenced_) return std::nullopt;
  const auto found = followers_.sessions().find(follower);
  if (found == followers_.sessions().end()) return std::nullopt;
  FollowerProgress& session = found->second;
  if (!session.wants_data(log_->written_end())) return std::nullopt;
  const bool lacks_deletions =
      session.lacks_deletions(log_->compaction().marks) && !planted(Bug::kDeletionsNotMissed);
  if (session.next() < feed_start() || lacks_deletions) {
    reset(follower, feed_start(), outbox);
    return std::nullopt;
  }
  const Offset from = std::max(session.next(), log_->log_start());
  auto plan = log_->plan_read(from, log_->written_end(), bytes_max);
  return plan ? std::move(*plan) : std::nullopt;  // at or above damage: nothing is sent
}

/// DeleteRecords may set the log start inside of a batch. A follower that begins there needs the
/// whole batch, whose first offset only a read tells.
Offset Partition::feed_start() const {
  const bool is_known = first_batch_ && first_batch_->log_start == log_->log_start();
  return is_known ? first_batch_->base : log_->log_start();
}

void Partition::reset(NodeId follower, Offset to, ShardOutput& outbox) {
  FollowerProgress& session = followers_.sessions().at(follower);
  outbox.replica_messages.emplace_back(
      follower, AttachResponse{id_, role_.leader_epoch, session.number(), AttachOutcome::kReset, to,
                               kNoLeaderEpoch, markers_before(to)});
  session.detach();
}

bool Partition::send_data(NodeId follower, const storage::ReadResult& read, ShardOutput& outbox) {
  FollowerProgress& session = followers_.sessions().at(follower);
  std::vector<std::uint8_t> flat;
  const ByteView run = one_run(read.bytes, flat);
  const Offset base(load_be<std::int64_t>(run.data()));
  if (base < session.next()) {
    if (base < log_->log_start()) first_batch_ = {log_->log_start(), base};
    reset(follower, base, outbox);
    return false;
  }
  ReplicaData data{id_,
                   role_.leader_epoch,
                   session.number(),
                   session.next(),
                   high_watermark_,
                   log_->log_start(),
                   followers_.class_of(follower),
                   run_checksum(id_, run),
                   read.bytes,
                   log_->compaction().marks};
  outbox.replica_messages.emplace_back(follower, std::move(data));
  session.on_sent(read.next, high_watermark_, log_->log_start());
  return true;
}

void Partition::send_ends(ShardOutput& outbox) {
  if (!is_leader() || !log_ || fenced_) return;
  for (auto& [node, session] : followers_.sessions()) {
    if (!session.wants_ends(high_watermark_, log_->log_start())) continue;
    outbox.replica_messages.emplace_back(node, ReplicaData{id_,
                                                           role_.leader_epoch,
                                                           session.number(),
                                                           session.next(),
                                                           high_watermark_,
                                                           log_->log_start(),
                                                           followers_.class_of(node),
                                                           0,
                                                           {}});
    session.on_sent(session.next(), high_watermark_, log_->log_start());
  }
}

bool Partition::take_moved_ends() {
  if (!is_leader() || !log_ || role_.replicas.size() < 2) return false;
  const std::pair ends(log_->log_start(), high_watermark_);
  return std::exchange(moved_ends_, ends) != ends;
}

std::optional<controller::IsrChange> Partition::propose_isr(MonotonicTime now) {
  if (!is_leader() || !log_ || fenced_ || hand_over_ || role_.replicas.size() < 2)
    return std::nullopt;
  return followers_.propose(id_,
                            {log_->written_end(), high_watermark_, epoch_start_, log_->log_start(),
                             unreadable_.has_value()},
                            around_.brokers, around_.isr_limits, now);
}

// --- As follower ---

void Partition::on_replica(NodeId from, const AttachResponse& answer, Now now,
                           ShardOutput& outbox) {
  if (!log_ || fenced_ || is_leader() || from != following_.leader()) return;
  following_.on_answer(answer, *log_, high_watermark_, now.mono, outbox);
  advance(now, outbox);
}

void Partition::on_replica(NodeId from, const ReplicaData& data, Now now, ShardOutput& outbox) {
  if (!log_ || fenced_ || is_leader() || from != following_.leader()) {
    if (!data.batches.empty()) outbox.replica_messages.emplace_back(from, given_back(data));
    return;
  }
  const auto leader = following_.on_data(data, *log_, now, outbox);
  if (leader) {
    const Offset before = high_watermark_;
    high_watermark_ = std::max(high_watermark_, std::min(leader->high_watermark, log_->log_end()));
    received_bytes_ += data.batches.size();
    if (high_watermark_ > before)
      growth_ += std::max<std::uint64_t>(1, std::exchange(received_bytes_, 0));
    if (log_->producers().has_closing_marker(before, high_watermark_))
      has_ended_transaction_ = true;
    leader_log_start_ = leader->log_start;
  }
  advance(now, outbox);
}

void Partition::on_stream(const ReplicaStreamChanged& changed, Now now, ShardOutput& outbox) {
  if (!changed.is_leader && !changed.is_connected) {
    early_attaches_.erase(changed.node);
    followers_.on_stream_lost(changed.node);
    maybe_end_hand_over(now, outbox);
  } else if (changed.is_leader && !is_leader() && changed.node == following_.leader()) {
    following_.on_stream(changed.is_connected);
    advance(now, outbox);
  }
}

void Partition::on_cut(Result<storage::Cut> cut, Now now, ShardOutput& outbox) {
  if (!log_ || fenced_) return;
  following_.on_cut(std::move(cut), *log_, now, outbox);
  if (following_.is_cut_blocked() && following_.is_idle()) maybe_mark_damaged(now.mono);
  advance(now, outbox);
}

void Partition::on_tick(Now now, ShardOutput& outbox) {
  maybe_end_hand_over(now, outbox);
  if (!is_leader()) advance(now, outbox);
}

/// Only over records that are durable here. The log start is not at once: after a power cut the log
/// might end below records that this follower has acknowledged.
void Partition::follow_log_start() {
  const Offset start = std::min({leader_log_start_, high_watermark_, log_->durable_end()});
  if (start > log_->log_start() && !planted(Bug::kLogStartNotFollowed)) log_->delete_records(start);
}

/// A cut of damage, or a log that begins anew, can leave it outside.
void Partition::keep_high_watermark_in_log() {
  high_watermark_ = std::clamp(high_watermark_, log_->log_start(), log_->log_end());
}

}  // namespace millrace::broker
