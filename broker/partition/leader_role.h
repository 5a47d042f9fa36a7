#pragma once

#include <optional>
#include <vector>

#include "broker/partition/deletion_waiters.h"
#include "broker/partition/group_offset_tracker.h"
#include "broker/partition/leader_replication.h"
#include "broker/partition/produce_waiters.h"
#include "broker/partition/verification.h"

namespace millrace::broker {

/// Responds to an append with an error.
void reject_append(const LocalReplica& replica, const AppendRequest& request, Error error);

/// The state that a replica has only while it is the leader. The role appends the records of
/// clients, advances the high watermark, and responds to the requests that wait for replicas. Owned
/// by the Partition; the role is kept if this node is also the leader in the next leader epoch.
///
/// Invariant: every append gets exactly one response: when it has its acks, at its timeout, or with
/// the error that ends the wait.
class LeaderRole {
 public:
  /// `replica` outlives the role. The caller has to call start_epoch() next.
  explicit LeaderRole(LocalReplica& replica)
      : replica_(replica),
        context_(replica.context),
        replication_(replica),
        conditions_(replica.context.conditions) {}

  /// Begins the leader epoch that the replica's metadata names.
  void start_epoch();
  /// Writes the leader epoch into the log's epoch cache, unless the log is being truncated.
  void maybe_record_epoch();
  /// Makes the leader reject appends from now on, because leadership is moving to `successor`.
  void stop_appends(NodeId successor) { successor_ = successor; }

  void append(AppendRequest request);
  /// After an error nothing is stored, and the caller has to respond.
  Status append_copies(const AppendCopiesRequest& request);
  /// Handles the transaction coordinator's PartitionVerified response: appends or rejects the
  /// batches that waited for the verification. Ignores all other transaction messages.
  void on_transaction_message(const TransactionMessage& message);
  /// Handles DeleteRecords. Responds when every replica that may become the leader has made the new
  /// log start offset durable.
  void delete_records(const AdvanceLogStartRequest& request);

  void apply_retention();
  /// The log start offset that the TierHost has to commit, if it is above the current one.
  [[nodiscard]] Offset requested_log_start() const { return requested_log_start_; }
  void request_log_start(Offset offset);
  /// Advances the high watermark, and responds to the requests whose wait is over. To be called
  /// whenever the log or a follower has made progress. Requires: the log is usable.
  void advance();
  /// Called after a failed write has made the log drop its unwritten records. Fails their appends.
  void on_write_failed(const Error& error);
  /// Fails the waiting appends of idempotent producers if another node may have become the leader.
  /// The producers then look for the new leader at once, instead of waiting for an acknowledgement
  /// that may never come. Without the lease, appends with acks=1 fail too, and the rest after
  /// kLeaseGraceTime.
  void fail_if_superseded();
  void expire_waiting();
  void fail_waiting(const Error& error);

  void on_group_progress(const GroupProgress& progress) {
    group_offsets_.on_reported(progress.group, progress.committed, context_.now.mono);
  }
  /// Returns the offset below which all groups in millrace.retention.groups have read every record.
  [[nodiscard]] Offset retention_groups_end() const;

  [[nodiscard]] LeaderReplication& replication() { return replication_; }
  [[nodiscard]] const LeaderReplication& replication() const { return replication_; }
  [[nodiscard]] LeaderConditions& conditions() { return conditions_; }
  [[nodiscard]] bool has_waiting() const {
    return !appends_.empty() || !deletions_.empty() || !verification_.empty();
  }
  [[nodiscard]] std::size_t waiting_append_count() const { return appends_.size(); }

 private:
  [[nodiscard]] Status check_accepts(LeaderEpoch epoch, std::int16_t acks) const;
  [[nodiscard]] Status check_append(const AppendRequest& request) const;
  void store(AppendRequest request);
  [[nodiscard]] bool reject_for_conditions(const AppendRequest& request);
  [[nodiscard]] bool may_overtake_retry(ProducerId producer) const;
  void reject(const AppendRequest& request, Error error) const;
  void request_verifications();
  void reject_unverified(const std::vector<AppendRequest>& requests, kafka::KafkaError why);
  void fail_unverified(const Error& error);
  [[nodiscard]] Status check_deletion(const AdvanceLogStartRequest& request, Offset upto) const;
  void complete_deletions();
  void follow_log_start();
  [[nodiscard]] ProduceWaiters::Answer responder() const;

  LocalReplica& replica_;
  PartitionContext& context_;
  LeaderReplication replication_;
  LeaderConditions conditions_;
  MonotonicTime epoch_started_at_;
  std::optional<NodeId> successor_;
  std::optional<MonotonicTime> lacks_lease_since_;
  ProduceWaiters appends_;
  DeletionWaiters deletions_;
  Offset requested_log_start_{0};
  TransactionVerification verification_;
  GroupOffsetTracker group_offsets_;
  BatchSizes uncommitted_;  // the batches at or above the high watermark
};

}  // namespace millrace::broker
