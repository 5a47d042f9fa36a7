#include "broker/partition/follower_role.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"
#include "broker/replication/batches_checksum.h"
#include "broker/replication/divergence.h"

namespace millrace::broker {

namespace {

/// Returns the bytes of `chain` as one contiguous buffer. Copies them only if the chain has several
/// pieces.
SharedBytes as_one_piece(const BytesChain& chain) {
  return chain.pieces().size() == 1 ? chain.pieces().front() : SharedBytes::own(chain.flatten());
}

LeaderEpoch last_epoch(const storage::Log& log) {
  return log.log_end() == log.log_start() ? kNoLeaderEpoch
                                          : log.epochs().epoch_at(log.log_end() - 1);
}

bool is_all_written(const storage::Log& log) {
  return log.written_end() == log.log_end();
}

/// Whether the truncation removes a committed marker of a compacted log, as after an unclean
/// election. The leader may have that transaction only as an empty batch, and would never end it.
bool reopens_decided_transaction(const LocalReplica& replica, const storage::TruncationPoint& cut) {
  const storage::Log& log = *replica.log;
  if (!log.config().compacts || log.corruption()) return false;
  // After a restart the high watermark may be too low, but only decided records are compacted.
  return std::ranges::any_of(cut.producers.open_transactions(), [&](const auto& open) {
    return open.first >= log.log_start() && !log.producers().open_transactions().contains(open) &&
           (cut.end < replica.high_watermark ||
            open.first < log.compactor().state().compacted_end());
  });
}

}  // namespace

void FollowerRole::follow(const Leader& leader, BrokerEpoch broker_epoch) {
  return_all_credit();
  leader_ = leader;
  broker_epoch_ = broker_epoch;
  is_truncation_blocked_ = false;
  leader_log_start_ = Offset(0);
  tier_end_min_ = kNoOffset;
  wait({});
}

void FollowerRole::on_stream(bool is_connected) {
  leader_.is_connected = is_connected;
  if (is_connected) retry_at_ = {};
  if (is_attached_or_attaching()) wait({});
  unwritten_.clear();
  credit_ = {};
}

void FollowerRole::wait(MonotonicTime until) {
  state_ = State::kWaiting;
  retry_at_ = until;
  truncate_at_.reset();
}

void FollowerRole::advance() {
  keep_high_watermark_in_log();
  follow_log_start();
  is_slow_ = context_.is_disk_slow;
  const Offset acked_end = replica_.acked_end();
  acknowledge(acked_end);
  if (state_ == State::kAttaching && context_.now.mono >= retry_at_) wait({});  // no response came
  if (state_ == State::kWaiting) maybe_attach(acked_end);
  if (state_ == State::kTruncating) maybe_plan_truncation();
  keep_high_watermark_in_log();
  log().note_high_watermark(replica_.high_watermark);
}

/// Raises the follower's log start offset towards the leader's, but never above the follower's high
/// watermark or the end of its durable records. Otherwise a power failure could leave a log that
/// ends below records that this follower has acknowledged.
void FollowerRole::follow_log_start() {
  if (planted(Bug::kLogStartNotFollowed)) return;
  const Offset start = std::min({leader_log_start_, replica_.high_watermark, log().durable_end()});
  if (start > log().log_start()) log().delete_records(start);
}

/// Clamps the high watermark between the log start offset and the log end offset. Truncating
/// corrupt records or resetting the log can leave the high watermark outside that range.
void FollowerRole::keep_high_watermark_in_log() {
  replica_.high_watermark = std::clamp(replica_.high_watermark, log().log_start(), log().log_end());
}

// --- Attaching ---

void FollowerRole::maybe_attach(Offset acked_end) {
  bool is_truncating = log().truncating();
  if (planted(Bug::kCutNotAwaited)) is_truncating = false;
  const bool is_settled =
      is_all_written(log()) && log().durable_log_start() == log().log_start() && !is_truncating;
  if (leader_.node == kNoNode || !is_settled || context_.now.mono < retry_at_) return;
  if (log().refusal() && log().refusal()->code != ErrorCode::kNoSpace) return;
  if (awaits_tier()) return;
  if (log().corruption()) return maybe_drop_corruption();
  if (!leader_.is_connected) return;
  history_.session = SessionNumber(history_.session.value() + 1);
  reported_room_ = history_.has_room;
  reported_slow_ = is_slow_;
  reported_end_ = acked_end;
  reported_log_start_ = log().log_start();
  context_.send_to_node(leader_.node,
                        AttachRequest{.id = replica_.id,
                                      .leader_epoch = leader_.epoch,
                                      .session = history_.session,
                                      .broker_epoch = broker_epoch_,
                                      .log_start = log().log_start(),
                                      .last_epoch = last_epoch(log()),
                                      .log_end = log().log_end(),
                                      .acked_end = acked_end,
                                      .has_room = history_.has_room,
                                      .window = replica_.context.replication_window(),
                                      .purged_end = log().compactor().state().marks.purged_end,
                                      .reports_log_start = true,
                                      .is_slow = is_slow_});
  state_ = State::kAttaching;
  retry_at_ = context_.now.mono + kAttachTimeout;
}

void FollowerRole::on_attach_response(const AttachResponse& response) {
  if (!is_of_this_session(response.leader_epoch, response.session)) return;
  // The leader's log start offset may pass a follower that is catching up.
  const bool is_expected =
      state_ == State::kAttaching ||
      (state_ == State::kFollowing && response.outcome == AttachOutcome::kReset);
  if (!is_expected) return;
  switch (response.outcome) {
    case AttachOutcome::kStart:
      if (response.offset != log().log_end())
        return reject("the leader starts at another offset than the follower's log end");
      if (planted(Bug::kCutAtHighWatermark) && history_.session == SessionNumber(1))
        return begin_truncation(replica_.high_watermark);
      state_ = State::kFollowing;
      return;
    case AttachOutcome::kDiverged:
      return on_diverged(response);
    case AttachOutcome::kReset:
      return on_reset(response);
    case AttachOutcome::kFenced:
      return wait(context_.now.mono + kAttachTimeout);  // newer metadata is about to arrive
    case AttachOutcome::kUnknownEpoch:
    case AttachOutcome::kNotHere:
      return wait(context_.now.mono + kAttachRetry);
  }
}

/// Truncates the log to the offset at which it diverges from the leader's log. After an unclean
/// leader election, this may remove committed records. A follower in the ISR or the ELR never
/// truncates below its high watermark: it rejects the response and attaches again later.
void FollowerRole::on_diverged(const AttachResponse& response) {
  const Offset end =
      truncation_point(log().epochs(), log().log_end(), response.epoch, response.offset);
  if (!replica_.is_electable() && end < log().log_start())
    return is_all_written(log()) ? begin_restart(end) : wait(context_.now.mono);
  if (replica_.is_electable() && (end < replica_.high_watermark || end < log().log_start())) {
    return reject(fmt::format(
        "the follower would truncate committed records from offset {} on; the high watermark is {}",
        end.value(), replica_.high_watermark.value()));
  }
  if (end >= log().log_end()) return reject("the leader reports a divergence where there is none");
  begin_truncation(end);
}

void FollowerRole::on_reset(const AttachResponse& response) {
  if (response.offset < Offset(0)) return reject("the leader resets the log to a negative offset");
  if (try_await_tier(response.offset)) return;
  // A leader never resets a replica whose records are needed, so newer metadata is about to arrive.
  const bool is_empty = log().log_start() == log().log_end();
  if (!is_empty && replica_.is_electable()) return wait(context_.now.mono + kAttachTimeout);
  if (!is_all_written(log())) return wait(context_.now.mono);
  return_all_credit();
  begin_restart(response.offset, response.markers_before);
}

void FollowerRole::reject(const std::string& why) {
  context_.output.reports.emplace_back(
      InconsistentMessage{leader_.node, replica_.topic, replica_.id.partition, why});
  wait(context_.now.mono + kAttachTimeout);
}

// --- Truncating ---

/// Truncates the log at the first corrupt offset, so that the leader sends the records from there
/// on again. Does nothing while the replica is in the ISR or the ELR.
void FollowerRole::maybe_drop_corruption() {
  if (replica_.is_electable()) return;
  const Offset first = log().corruption()->first_offset;
  if (first > log().log_start() && first < log().log_end()) return begin_truncation(first);
  begin_restart(log().log_start());
}

void FollowerRole::begin_truncation(Offset at) {
  truncate_at_ = at;
  state_ = State::kTruncating;
}

/// Returns false if the bucket has no records below `at`. Otherwise only the manifest knows their
/// producers, so the log restarts at the tier's end instead.
bool FollowerRole::try_await_tier(Offset at) {
  if (!replica_.tier.state || at <= replica_.tier.state->start ||
      log().config().tier.needs_local_records)
    return false;
  tier_end_min_ = at;
  return_all_credit();
  wait({});
  context_.awaiting_tier.push_back(replica_.id);
  return true;
}

bool FollowerRole::awaits_tier() const {
  const ReplicaTier& tier = replica_.tier;
  return tier.state && (tier_end_min_ > tier.state->start ||
                        (!log().corruption() && tier.has_producers_for(log())));
}

void FollowerRole::on_restarted_from_tier() {
  tier_end_min_ = kNoOffset;
  state_ = State::kRestarting;
}

void FollowerRole::begin_restart(Offset at, std::int64_t markers_before) {
  if (try_await_tier(at)) return;
  log().restart_at(at, markers_before);
  state_ = State::kRestarting;
}

void FollowerRole::maybe_plan_truncation() {
  if (history_.locating || log().truncating() || !is_all_written(log())) return;
  if (*truncate_at_ >= log().log_end()) return wait({});  // nothing is left to truncate
  history_.locating = truncate_at_;
  context_.truncations.push_back(
      {replica_.id, log().plan_truncate(*truncate_at_, context_.now.wall)});
}

void FollowerRole::on_truncation_located(std::optional<Offset> located,
                                         Result<storage::TruncationPoint> cut) {
  if (state_ != State::kTruncating || located != truncate_at_) return;  // the leader has changed
  // The corruption begins earlier than was known.
  if (!cut && !replica_.is_electable() && log().corruption())
    return begin_restart(log().log_start());
  if (!cut && is_read_failure(cut.error()) && !log().corruption()) {
    if (*located < log().log_start() || *located >= log().log_end()) return wait({});
    context_.read_failures.push_back({replica_.id, *located, cut.error()});
    is_truncation_blocked_ = true;
    return wait(context_.now.mono + kAttachTimeout);
  }
  if (!cut) return reject("the log cannot be truncated: " + cut.error().message);
  // If the log has changed since the plan, it is not truncated, and advance() plans again.
  const bool is_settled = is_all_written(log()) && !log().truncating();
  if (!is_settled || cut->end >= log().log_end()) return;
  if (!replica_.is_electable() && reopens_decided_transaction(replica_, *cut))
    return begin_restart(log().log_start());
  static_cast<void>(log().truncate(*cut));
}

void FollowerRole::on_truncated() {
  is_truncation_blocked_ = false;
  if (state_ == State::kTruncating || state_ == State::kRestarting) wait({});
}

// --- Appending ---

Status FollowerRole::append(const ReplicaData& data) {
  if (data.batches.empty()) return {};
  const SharedBytes batches = as_one_piece(data.batches);
  if (batches_checksum(replica_.id, batches.view()) != data.checksum)
    return fail(ErrorCode::kCorruptMessage, "the data does not match its checksum");
  // Remember whether the leader's compaction removed records before this follower received them.
  const auto if_missed = [&](Offset end) { return data.from < end ? end : Offset(0); };
  log().compactor().raise_marks(
      {if_missed(data.compaction.reason_end), if_missed(data.compaction.purged_end)});
  log().use_recent_batches(context_.recent_batches,
                           context_.now.mono < replica_.has_consumers_until);
  ASSIGN_OR_RETURN(const Offset end, log().append_replicated(batches, context_.now.wall));
  unwritten_.push_back({end, data.data_class, data.batches.size()});
  return {};
}

void FollowerRole::on_data(const ReplicaData& data) {
  const bool continues_log = is_of_this_session(data.leader_epoch, data.session) &&
                             state_ == State::kFollowing && data.from == log().log_end();
  const Status stored = continues_log ? append(data) : Status();
  if (continues_log && stored) {
    const Offset before = replica_.high_watermark;
    replica_.raise_high_watermark(std::max(before, std::min(data.high_watermark, log().log_end())));
    history_.received_bytes += data.batches.size();
    if (replica_.high_watermark > before)
      replica_.changes.committed_bytes +=
          std::max<std::uint64_t>(1, std::exchange(history_.received_bytes, 0));
    leader_log_start_ = data.log_start;
    return;
  }
  add_credit(data.data_class, data.batches.size());
  send_acks(false);
  if (!stored && stored.error().code == ErrorCode::kNoSpace) {
    history_.has_room = false;
    wait({});
  } else if (!stored) {
    reject(stored.error().message);
  }
}

void FollowerRole::on_write_failed() {
  history_.has_room = false;
  return_all_credit();
  if (is_attached_or_attaching()) wait({});
}

void FollowerRole::on_room() {
  if (!reported_room_ && is_attached_or_attaching()) wait({});
}

// --- Acknowledging ---

void FollowerRole::acknowledge(Offset acked_end) {
  add_credit_below(log().written_end());
  const bool has_progress = acked_end > reported_end_ ||
                            log().durable_log_start() > reported_log_start_ ||
                            is_slow_ != reported_slow_;
  if (state_ == State::kFollowing && has_progress) {
    reported_end_ = std::max(reported_end_, acked_end);
    reported_log_start_ = log().durable_log_start();
    reported_slow_ = is_slow_;
    send_acks(true);
  } else if (credit_[0] + credit_[1] >= kUnreturnedCreditBytesMax) {
    send_acks(false);
  }
}

void FollowerRole::add_credit(DataClass data_class, std::uint64_t bytes) {
  credit_[static_cast<std::size_t>(data_class)] += bytes;
}

void FollowerRole::add_credit_below(Offset end) {
  for (; !unwritten_.empty() && unwritten_.front().end_offset <= end; unwritten_.pop_front())
    add_credit(unwritten_.front().data_class, unwritten_.front().bytes);
}

void FollowerRole::return_all_credit() {
  add_credit_below(Offset(INT64_MAX));
  send_acks(false);
}

/// Sends the leader one ReplicaAck for each DataClass that has flow-control credit to return, and
/// at least one ack if `has_progress` is set. While the stream to the leader is down, the follower
/// discards the credit, because the leader has reset its count of bytes in flight.
void FollowerRole::send_acks(bool has_progress) {
  for (const DataClass data_class : {DataClass::kInSync, DataClass::kCatchUp}) {
    auto& bytes = credit_[static_cast<std::size_t>(data_class)];
    if (bytes == 0 && !has_progress) continue;
    if (leader_.is_connected) {
      context_.send_to_node(leader_.node,
                            ReplicaAck{replica_.id, leader_.epoch, history_.session, reported_end_,
                                       data_class, bytes, reported_log_start_, is_slow_,
                                       context_.now.mono < replica_.has_consumers_until});
    }
    bytes = 0;
    has_progress = false;
  }
}

std::string FollowerRole::describe() const {
  static constexpr std::array kNames{"waiting", "attaching", "following", "truncating",
                                     "restarting"};
  return fmt::format("{} leader={} epoch={} session={} acked={}{}{}",
                     kNames[static_cast<std::size_t>(state_)], leader_.node.value(),
                     leader_.epoch.value(), history_.session.value(), reported_end_.value(),
                     leader_.is_connected ? "" : " disconnected", history_.has_room ? "" : " full");
}

}  // namespace millrace::broker
