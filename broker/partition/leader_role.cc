#include "broker/partition/leader_role.h"

#include <fmt/format.h>

#include "broker/limits.h"
#include "broker/partition/mirror_checks.h"
#include "broker/partition/transaction_checks.h"
#include "broker/planted.h"

namespace millrace::broker {

void reject_append(const LocalReplica& replica, const AppendRequest& request, Error error) {
  const Offset log_start = replica.log ? replica.log_start() : kNoOffset;
  replica.context.output.send(request.reply_to.shard,
                              AppendResponse{request.reply_to.token, request.slot, std::move(error),
                                             kNoOffset, kNoTimestamp, log_start});
}

void LeaderRole::start_epoch() {
  replication_.followers() = Followers(context_.node, replica_.leadership, context_.now.mono);
  epoch_started_at_ = context_.now.mono;
  successor_.reset();
  group_offsets_ = {};
  // The group coordinator of the new epoch would not know of the previous coordinator's offsets.
  fail_unverified({ErrorCode::kNotLeaderOrFollower, "the leader epoch has changed"});
  uncommitted_ = {};
  if (!replica_.log) return;
  replica_.epoch_start = replica_.log->log_end();
  if (planted(Bug::kProducersForgotten)) replica_.log->expire_producers(TimestampMs(INT64_MAX));
  // The size of the uncommitted records of earlier leaders is unknown; the log's size bounds it.
  if (replica_.high_watermark < replica_.epoch_start)
    uncommitted_.add(replica_.epoch_start, replica_.log->segments().bytes());
  maybe_record_epoch();
}

/// The leader does not record the new epoch while a truncation is in progress, because the
/// truncation writes the epoch cache as it was before the new epoch.
void LeaderRole::maybe_record_epoch() {
  if (!replica_.is_offline() && !replica_.log->truncating())
    replica_.log->start_epoch(replica_.leadership.leader_epoch);
}

// --- Appends ---

/// Fails if the leader cannot accept the append now, for example because leadership is moving or
/// too few replicas are in sync for acks=all. All checks of this kind belong in this function.
Status LeaderRole::check_accepts(LeaderEpoch epoch, std::int16_t acks) const {
  RETURN_IF_ERROR(replica_.check_leader(epoch));
  RETURN_IF_ERROR(replica_.check_not_superseded());
  if (successor_) {
    return fail(ErrorCode::kNotLeaderOrFollower,
                fmt::format("node {} is about to lead {}-{}; nothing was stored",
                            successor_->value(), replica_.topic, replica_.id.partition.value()));
  }
  const Followers& followers = replication_.followers();
  // The controller may have added such a follower to the ISR, and then elected it.
  for (const NodeId node : followers.replicas().proposed_additions()) {
    if (!context_.lease.doubts(node)) continue;
    return fail(ErrorCode::kNotLeaderOrFollower,
                fmt::format("node {} may lead {}-{} by now; nothing was stored", node.value(),
                            replica_.topic, replica_.id.partition.value()));
  }
  if (acks == -1 && !followers.replicas().has_min_isr()) {
    std::vector<std::int32_t> missing;
    for (const NodeId node : followers.out_of_sync()) missing.push_back(node.value());
    return fail(
        ErrorCode::kNotEnoughReplicas,
        fmt::format("{} of at least {} replicas of {}-{} are in sync; nothing was stored; out of "
                    "sync: node {}",
                    replica_.leadership.isr.size(), replica_.leadership.min_insync_replicas,
                    replica_.topic, replica_.id.partition.value(), fmt::join(missing, ", ")));
  }
  return {};
}

Status LeaderRole::check_append(const AppendRequest& request) const {
  RETURN_IF_ERROR(check_accepts(request.leader_epoch, request.acks));
  if (replica_.tier.has_decided_transaction_of(*replica_.log) &&
      owner_of_token(request.reply_to.token) != TokenOwner::kTier) {
    return fail(ErrorCode::kNotLeaderOrFollower,
                "the leader is restoring transaction markers from the bucket; nothing was stored");
  }
  // Without a TierTail, a transaction that cannot end would hold the uploads back.
  const bool may_end_transaction =
      request.marker || (request.batch.header.is_transactional() && !replica_.uploads_tail);
  if (context_.now.mono < replica_.awaits_deletion_until && !may_end_transaction)
    return fail(ErrorCode::kNotEnoughReplicas,
                fmt::format("topic {} is being deleted; nothing was stored", replica_.topic));
  return request.marker ? check_marker(replica_.log->producers(), *request.marker)
                        : check_client_batch(replica_, request.batch.header);
}

/// Whether this is the producer's first batch since leadership came from another node a moment ago.
/// librdkafka can send such a batch before it retries the one that the previous leader has
/// rejected. RejectedBatches and RecentFirstBatch do not see that: it was on another connection.
bool LeaderRole::may_overtake_retry(ProducerId producer) const {
  if (context_.now.mono >= epoch_started_at_ + kNewLeaderGapTime) return false;
  const LeaderAndIsr& leadership = replica_.leadership;
  if (leadership.leader_epoch == LeaderEpoch(0)) return false;
  if (leadership.replicas.size() == 1 && !replica_.has_followed) return false;
  const storage::ProducerEntry* const known = replica_.log->producers().find(producer);
  return known == nullptr ||
         (!known->batches.empty() && known->batches.back().last_offset < replica_.epoch_start);
}

/// A sequence gap that a leader change may explain gets a retriable error. RejectedBatches explains
/// why OUT_OF_ORDER_SEQUENCE_NUMBER would cause duplicates.
void LeaderRole::reject(const AppendRequest& request, Error error) const {
  // If this leader has been replaced, it lacks the batches that went to the new one.
  if (error.code == ErrorCode::kOutOfOrderSequence &&
      (!replication_.followers().is_isr_attached() ||
       may_overtake_retry(request.batch.header.producer_id))) {
    error = {ErrorCode::kNotLeaderOrFollower,
             fmt::format("the leader may have changed, so send the earlier batches again: {}",
                         error.message)};
  }
  reject_append(replica_, request, std::move(error));
}

void LeaderRole::append(AppendRequest request) {
  // A local transaction may name a mirrored partition, but has no records in it to end.
  if (request.marker && replica_.has_usable_log() && replica_.log->config().is_mirrored() &&
      !planted(Bug::kLocalMarkerAppended)) {
    return context_.output.send(request.reply_to.shard,
                                AppendResponse{request.reply_to.token, request.slot, {}});
  }
  if (Status allowed = check_append(request); !allowed)
    return reject(request, std::move(allowed).error());
  const storage::ProducerState& producers = replica_.log->producers();
  if (!request.transaction || !needs_verification(producers, verification_, request.batch.header))
    return store(std::move(request));
  if (const Status allowed = check_may_wait(producers, verification_, request); !allowed)
    return reject(request, allowed.error());
  verification_.enqueue(std::move(request), context_.now.mono);
  request_verifications();
}

/// Returns true if the request got an error. The log recognizes duplicates and sequence errors
/// itself, and those come first.
bool LeaderRole::reject_for_conditions(const AppendRequest& request) {
  storage::Log& log = *replica_.log;
  if (Status writable = log.check_writable(); !writable) {
    reject(request, std::move(writable).error());
    return true;
  }
  const auto duplicate = log.producers().check(request.batch.header);
  if ((!duplicate || *duplicate) && !planted(Bug::kConditionBeforeDuplicate)) return false;
  auto failure = conditions_.check(*request.conditions, log, context_.now.mono);
  if (!failure) return false;
  // A leader that has been replaced judges by an old log, and the client would never leave it.
  if (!replication_.followers().is_isr_attached()) {
    failure = ConditionFailure{
        {ErrorCode::kNotLeaderOrFollower,
         "the leader may have changed, so send the batch again: " + failure->error.message}};
  }
  AppendResponse response{.token = request.reply_to.token,
                          .slot = request.slot,
                          .error = std::move(failure->error),
                          .log_start = replica_.log_start(),
                          .condition_result = failure->result};
  if (failure->record_index) response.invalid_records = {*failure->record_index};
  context_.output.send(request.reply_to.shard, std::move(response));
  return true;
}

/// Appends the request's batch to the log, and queues the response until the batch has the
/// requested acks. Requires: check_append() allows the request.
void LeaderRole::store(AppendRequest request) {
  storage::Log& log = *replica_.log;
  const kafka::BatchHeader& header = request.batch.header;
  const bool lacks_first_batch = header.producer_id != kNoProducerId &&
                                 header.base_sequence > Sequence(0) &&
                                 log.producers().find(header.producer_id) == nullptr;
  if (lacks_first_batch &&
      (request.follows_first_batch || may_overtake_retry(header.producer_id))) {
    // OUT_OF_ORDER_SEQUENCE_NUMBER would be fatal to a producer that this log has merely forgotten.
    return reject(
        request,
        {ErrorCode::kNotLeaderOrFollower,
         fmt::format("{}-{} lacks the first batch of producer {}; nothing was stored",
                     replica_.topic, replica_.id.partition.value(), header.producer_id.value())});
  }
  const bool has_conditions = request.conditions && request.conditions->has_conditions();
  if (has_conditions && reject_for_conditions(request)) return;
  const std::uint64_t bytes = request.batch.bytes.size();
  const bool is_idempotent =
      header.base_sequence != kNoSequence && header.producer_id != kNoProducerId;
  const TimestampMs now = context_.now.wall;
  const auto append_time = request.stamp_append_time ? std::optional(now) : std::nullopt;
  log.use_recent_batches(context_.recent_batches, true);
  auto stored =
      log.append(std::move(request.batch), replica_.leadership.leader_epoch, append_time, now);
  if (!stored) return reject(request, std::move(stored).error());
  if (request.marker) {
    // A confirmation in flight may be for the transaction that this marker has ended.
    verification_.restart_verification(request.marker->marker.producer.id);
    request_verifications();
  }
  AppendResponse response{request.reply_to.token, request.slot,        {},
                          stored->first_offset,   stored->append_time, replica_.log_start()};
  if (has_conditions && !stored->duplicate) response.condition_result = ConditionResult::kMet;
  const Offset end = stored->last_offset + 1;
  if (!stored->duplicate) {
    replica_.unwritten.add(end, bytes);
    uncommitted_.add(end, bytes);
    const BatchConditions without_keys;
    conditions_.on_appended(request.marker ? &without_keys : request.conditions.get(), *stored,
                            context_.now.mono);
  }
  appends_.add(
      {request.reply_to, std::move(response), end, request.acks, request.deadline, is_idempotent});
  if (stored->duplicate) advance();
}

Status LeaderRole::append_copies(const AppendCopiesRequest& request) {
  RETURN_IF_ERROR(check_accepts(request.leader_epoch, -1));
  RETURN_IF_ERROR(check_copies(replica_, request.batches.view()));
  ASSIGN_OR_RETURN(const Offset end,
                   replica_.log->append_replicated(request.batches, context_.now.wall));
  replica_.unwritten.add(end, request.batches.size());
  uncommitted_.add(end, request.batches.size());
  appends_.add({request.reply_to, AppendResponse{request.reply_to.token, 0, {}}, end, -1,
                kUntilDecided, false});
  return {};
}

// --- Verification of transactional batches ---

void LeaderRole::request_verifications() {
  for (auto& [number, claim, producer] : verification_.take_requests()) {
    context_.send_to_node(claim.coordinator_node,
                          TransactionMessage{claim.coordinator, kNoLeaderEpoch, number, replica_.id,
                                             replica_.leadership.leader_epoch,
                                             VerifyPartition{std::move(claim.transactional_id),
                                                             producer, claim.adds_partition}});
  }
}

void LeaderRole::on_transaction_message(const TransactionMessage& message) {
  const auto* const verified = std::get_if<PartitionVerified>(&message.body);
  if (verified == nullptr || message.leader_epoch != replica_.leadership.leader_epoch) return;
  std::vector<AppendRequest> requests =
      verification_.take_batches_for(message.session, context_.now.mono);
  if (requests.empty()) return;
  const auto* const known =
      replica_.log->producers().find(requests.front().batch.header.producer_id);
  // A coordinator that has been replaced may not know that the transaction has ended.
  const bool is_replaced = known != nullptr && message.sender_epoch < known->coordinator_epoch;
  const auto error = is_replaced ? kafka::KafkaError::kNotCoordinator : verified->error;
  if (error == kafka::KafkaError::kNone) {
    for (AppendRequest& request : requests) {
      if (Status allowed = check_append(request); !allowed) {
        reject(request, std::move(allowed).error());
      } else {
        store(std::move(request));
      }
    }
  } else {
    reject_unverified(requests, error);
  }
  request_verifications();
}

void LeaderRole::reject_unverified(const std::vector<AppendRequest>& requests,
                                   kafka::KafkaError why) {
  const Error error = error_of_verification(why);
  for (const AppendRequest& request : requests) {
    const bool is_new = replica_.log->producers().find(request.batch.header.producer_id) == nullptr;
    if (is_new && error.code == ErrorCode::kNotEnoughReplicas)
      verification_.record_rejected(request.batch.header, context_.now.mono);
    reject(request, error);
  }
}

void LeaderRole::fail_unverified(const Error& error) {
  for (const AppendRequest& request : verification_.take_expired(MonotonicTime::max()))
    reject(request, error);
}

// --- Deletion of records ---

Status LeaderRole::check_deletion(const AdvanceLogStartRequest& request, Offset upto) const {
  const Offset requested = request.offset;
  RETURN_IF_ERROR(replica_.check_leader(kNoLeaderEpoch));
  const storage::LogConfig& config = replica_.log->config();
  if (config.is_mirrored() && !request.is_from_mirror) return fail(read_only_error(replica_.topic));
  if (config.compacts && !config.delete_by_retention && !request.is_from_mirror) {
    return fail(ErrorCode::kPolicyViolation,
                "cleanup.policy of topic " + replica_.topic +
                    " does not contain delete; only compaction removes its records");
  }
  const Offset high_watermark = replica_.high_watermark;
  if (!replica_.is_high_watermark_current() &&
      (requested == kNoOffset || requested > high_watermark))
    return fail(high_watermark_not_current_error());
  if (upto >= Offset(0) && upto <= high_watermark) return {};
  return fail(ErrorCode::kOffsetOutOfRange, fmt::format("offset {} is outside [0, {}]",
                                                        requested.value(), high_watermark.value()));
}

void LeaderRole::delete_records(const AdvanceLogStartRequest& request) {
  AdvanceLogStartResponse response{request.reply_to.token, request.slot, {}, kNoOffset};
  const Offset upto = request.offset == kNoOffset ? replica_.high_watermark : request.offset;
  if (const Status allowed = check_deletion(request, upto); !allowed) {
    response.error = allowed.error();
    return context_.output.send(request.reply_to.shard, std::move(response));
  }
  request_log_start(upto);
  deletions_.add({request.reply_to.shard, std::move(response), upto, request.deadline});
  replication_.send_offsets();
  complete_deletions();
}

void LeaderRole::apply_retention() {
  storage::Log& log = *replica_.log;
  const TimestampMs now = context_.now.wall;
  if (!replica_.tier.owns_log_start(log)) {
    log.apply_retention(now, replica_.high_watermark, retention_groups_end());
  } else if (log.config().delete_by_retention && !replica_.must_restart_to_lead()) {
    request_log_start(storage::retention_start(replica_.tier.summaries_with(log), log.config(), now,
                                               replica_.high_watermark, retention_groups_end()));
  }
}

void LeaderRole::request_log_start(Offset offset) {
  if (offset <= requested_log_start_) return;
  requested_log_start_ = offset;
  if (replica_.tier.owns_log_start(*replica_.log)) context_.awaiting_tier.push_back(replica_.id);
  follow_log_start();
}

/// The log of a tiered partition deletes nothing before the controller has committed the new start.
void LeaderRole::follow_log_start() {
  storage::Log& log = *replica_.log;
  const Offset start =
      std::min(replica_.tier.owns_log_start(log) ? replica_.log_start() : requested_log_start_,
               replica_.high_watermark);
  if (start <= log.log_start()) return;
  const Offset stable_before = replica_.last_stable_offset();
  log.delete_records(start);
  if (replica_.last_stable_offset() > stable_before) replica_.changes.has_ended_transaction = true;
}

/// Responds to the DeleteRecords requests whose new log start offset is durable on every replica
/// that may become the leader. After the response, neither a crash nor a leader change can bring
/// the deleted records back.
void LeaderRole::complete_deletions() {
  if (deletions_.empty()) return;
  const Offset own = std::min(replica_.log->durable_log_start(), replica_.log_start());
  Offset everywhere = replication_.followers().lowest_log_start(context_.brokers, own);
  if (planted(Bug::kDeletionNotAwaited)) everywhere = own;
  deletions_.complete(everywhere, context_.output);
}

/// The result also skips transaction markers at the groups' committed offset, so that retention may
/// delete them, but only if producer snapshots record the offsets of markers (millrace.version 4).
/// Otherwise a replica could forget that only markers were deleted, and reject a group's fetch as
/// out of range.
Offset LeaderRole::retention_groups_end() const {
  const storage::LogConfig& config = replica_.log->config();
  const Offset committed = group_offsets_.read_end(config.retention_groups, context_.now.mono);
  return config.snapshots_markers ? replica_.skip_markers(committed) : committed;
}

// --- Waiting requests ---

void LeaderRole::advance() {
  storage::Log& log = *replica_.log;
  Followers& followers = replication_.followers();
  const Offset acked_end = replica_.acked_end();
  followers.on_own_end(acked_end);
  if (planted(Bug::kOwnEndNotAwaited)) followers.on_own_end(log.log_end());
  Offset committed = followers.replicas().high_watermark(replica_.high_watermark);
  CHECK_MSG(committed >= replica_.high_watermark && committed <= log.log_end(),
            followers.describe() + " " + log.describe());
  replica_.raise_high_watermark(committed);
  replica_.changes.committed_bytes += uncommitted_.remove_below(committed);
  if (planted(Bug::kAnsweredAtOnce)) committed = acked_end;
  // Appends with acks 0 and 1 may be complete although the high watermark has not moved.
  appends_.complete({log.written_end(), acked_end, committed}, replica_.log_start(), responder());
  follow_log_start();
  complete_deletions();
  log.note_high_watermark(replica_.high_watermark);
}

void LeaderRole::on_write_failed(const Error& error) {
  const Offset end = replica_.log->log_end();
  uncommitted_.remove_above(end);
  conditions_.on_write_failed(*replica_.log);
  appends_.fail_from(end, error, responder());
}

void LeaderRole::fail_if_superseded() {
  const MonotonicTime now = context_.now.mono;
  lacks_lease_since_ =
      replica_.lacks_lease() ? std::optional(lacks_lease_since_.value_or(now)) : std::nullopt;
  const Status current = replica_.check_not_superseded();
  if (current) return;
  appends_.fail_idempotent(current.error(), responder());
  if (!lacks_lease_since_) return;
  appends_.fail_with_acks(1, current.error(), responder());
  if (now - *lacks_lease_since_ >= kLeaseGraceTime)
    appends_.fail_with_acks(-1, current.error(), responder());
}

void LeaderRole::expire_waiting() {
  const MonotonicTime now = context_.now.mono;
  if (lacks_lease_since_) fail_if_superseded();
  appends_.expire(now, responder());
  deletions_.expire(now, context_.output);
  reject_unverified(verification_.take_expired(now), kafka::KafkaError::kRequestTimedOut);
}

void LeaderRole::fail_waiting(const Error& error) {
  appends_.fail_all(error, responder());
  deletions_.fail_all(error, context_.output);
  fail_unverified(error);
}

ProduceWaiters::Answer LeaderRole::responder() const {
  return [&output = context_.output](ShardIndex to, AppendResponse response) {
    output.send(to, std::move(response));
  };
}

}  // namespace millrace::broker
