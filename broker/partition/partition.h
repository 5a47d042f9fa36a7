#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/recent_rate.h"
#include "broker/limits.h"
#include "broker/partition/deletion_waiters.h"
#include "broker/partition/known_readers.h"
#include "broker/partition/messages.h"
#include "broker/partition/produce_waiters.h"
#include "broker/partition/replica_scrub.h"
#include "broker/partition/verification.h"
#include "broker/replication/followers.h"
#include "broker/replication/leader_and_isr.h"
#include "broker/replication/replica_set.h"
#include "broker/replication/session_with_leader.h"
#include "broker/shard_config.h"
#include "broker/shard_output.h"
#include "storage/log.h"

namespace millrace::broker {

/// What a leader answers that cannot tell yet: see Partition::knows_end().
Error end_not_known();

/// What the partitions of a shard know of the cluster around them.
struct ReplicaSurroundings {
  BrokerStates brokers;
  std::set<NodeId> leaders;  // whom this node reaches as a follower
  IsrLimits isr_limits{};
  /// Others may lead what this node leads, and it cannot find out: it reaches neither the
  /// controller nor any other node, or its disk is hung.
  bool is_isolated = false;
  bool is_disk_slow = false;      // of this node
  bool is_stepping_down = false;  // see kStepDownTime
  bool knows_scrub_asks = false;  // every node does
};

/// One replica of one partition: its log and the high watermark; as leader its followers and who
/// waits for acks, as follower its leader. Owned by the PartitionHost of the shard that owns the
/// partition; lives on that loop.
///
/// Invariants:
///  1. Nothing at or above the high watermark is shown to a client; on a replica that may lead, the
///     high watermark never falls.
///  2. Every append that was stored is answered once: at its acks, at its timeout, or with the
///  error
///     that ended the wait.
///  3. A replica that is not the leader of its epoch, or offline, takes nothing from clients and
///     shows them nothing.
/// Survives a crash: what the log keeps, and a high watermark of some seconds before.
class Partition {
 public:
  /// Without a log the partition is lost or its directory out of use. `around` outlives it.
  Partition(TopicPartitionId id, std::string topic, NodeId self, std::unique_ptr<storage::Log> log,
            const ReplicaSurroundings& around);

  // Who leads: partition_leadership.cc.

  /// Takes over what metadata says: at once, or when the old leader has handed over to the new one.
  void on_role(const LeaderAndIsr& role, const storage::LogConfig& config, Now now,
               ShardOutput& outbox);
  /// The replica is to go, and others have the role that is given. False while it still hands over.
  bool may_go(const LeaderAndIsr& elsewhere, Now now, ShardOutput& outbox);
  /// Whether leader or epoch have changed since the last call: watchers have to look.
  bool take_leader_change() { return std::exchange(has_new_leader_, false); }
  [[nodiscard]] bool is_handing_over() const { return hand_over_.has_value(); }
  /// Whether in-sync followers lack records that this replica has taken as their leader, or
  /// is about to take over from the last leader.
  [[nodiscard]] bool awaits_followers() const;

  /// Answers through the outbox, at once or when its acks are there.
  void append(AppendRequest ask, Now now, ShardOutput& outbox);

  /// One partition of a fetch: the answer but for its records, and the plan to read those.
  struct ReadStart {
    PartitionFetchResult part;
    std::optional<storage::ReadPlan> plan;
  };
  ReadStart begin_read(const PartitionFetch& part, const ShardFetchRequest& ask,
                       std::size_t max_bytes);
  void keep_index(const storage::ReadPlan& plan, std::shared_ptr<storage::SegmentIndex> index);
  /// The log cut or deleted what the plan is about: plan again.
  [[nodiscard]] bool is_outdated(const storage::ReadPlan& plan) const;

  /// An answer, or the search that finds it.
  std::variant<OffsetLookupResponse, FindByTime> find_offset(const OffsetLookupRequest& ask);
  [[nodiscard]] EpochEndResponse end_of_epoch(const EpochEndRequest& ask) const;
  /// Whether everything that earlier leaders left is committed. Before that a new leader does not
  /// know the end of what clients may see.
  [[nodiscard]] bool knows_end() const;
  [[nodiscard]] ProducerStateResponse producers(const ProducerStateRequest& ask) const;
  /// Answers through the outbox, when all replicas that may lead next have made the new log start
  /// durable.
  void delete_records(const AdvanceLogStartRequest& ask, ShardOutput& outbox);

  void on_event(const storage::LogWritten& event, Now now, ShardOutput& outbox);
  void on_event(const storage::LogDurable& event, Now now, ShardOutput& outbox);
  void on_event(const storage::LogTruncated& event, Now now, ShardOutput& outbox);
  void on_event(const storage::FileReplaced& event, Now now, ShardOutput& outbox);
  void on_event(const storage::SegmentSaved& event, Now now, ShardOutput& outbox);
  void on_event(const storage::SegmentsReplaced& event, Now now, ShardOutput& outbox);
  void on_event(const storage::LogWriteFailed& event, Now now, ShardOutput& outbox);
  void on_event(const storage::DirectoryFenced& event, Now now, ShardOutput& outbox);

  // As one replica of several: partition_replica.cc.

  void on_replica(NodeId from, const AttachRequest& ask, Now now, ShardOutput& outbox);
  void on_replica(NodeId from, const ReplicaAck& ack, Now now, ShardOutput& outbox);
  void on_replica(NodeId from, const GroupProgress& progress, Now now, ShardOutput& outbox);
  void on_replica(NodeId from, const AttachResponse& answer, Now now, ShardOutput& outbox);
  void on_replica(NodeId from, const ReplicaData& data, Now now, ShardOutput& outbox);
  void on_stream(const ReplicaStreamChanged& changed, Now now, ShardOutput& outbox);
  void on_cut(Result<storage::Cut> cut, Now now, ShardOutput& outbox);
  /// Does what is due by time alone: attaches again, or ends a hand-over.
  void on_tick(Now now, ShardOutput& outbox);

  /// The next data for this follower, at most `bytes_max` but at least one batch; nothing when it
  /// has all that can be sent now.
  std::optional<storage::ReadPlan> begin_feed(NodeId follower, std::size_t bytes_max,
                                              ShardOutput& outbox);
  /// Requires: `read` is what begin_feed() planned, and the plan is not outdated. False when the
  /// follower has to begin anew first.
  bool send_data(NodeId follower, const storage::ReadResult& read, ShardOutput& outbox);
  /// Tells followers of a new high watermark or log start that data has not told them.
  void send_ends(ShardOutput& outbox);
  std::optional<controller::IsrChange> propose_isr(MonotonicTime now);
  /// This leader has kept the follower waiting, so its lag counts from now. kNoNode: all followers.
  void restart_lag_clock(NodeId follower, MonotonicTime now) {
    followers_.restart_lag_clock(follower, now);
  }
  void on_isr_answer(const IsrChangeResult& answer) { followers_.on_answer(answer); }

  // Transactions: partition_transactions.cc.

  /// Passes over the bodies that are not for a partition.
  void on_replica(NodeId from, const TransactionMessage& message, Now now, ShardOutput& outbox);
  /// Below it every transaction is committed or aborted: the end for read_committed.
  [[nodiscard]] Offset last_stable_offset() const;
  [[nodiscard]] std::optional<OpenTransaction> oldest_transaction() const;

  // Compaction: partition_compaction.cc.

  /// What is due now.
  [[nodiscard]] storage::Compactable find_compactable(Now now) const;
  /// See storage::Log::save_for_compaction().
  bool save_for_compaction(Now now);
  /// Requires: `what` is what find_compactable() found.
  std::unique_ptr<storage::Compaction> begin_compaction(const storage::Compactable& what,
                                                        std::size_t key_map_bytes, TimestampMs now);
  /// See storage::Log::replace().
  [[nodiscard]] bool replace_segments(const storage::Replacement& replacement);
  /// See storage::Log::is_compacting().
  [[nodiscard]] bool is_compacting(const storage::Compaction& pass) const;
  /// `error`: why the pass has failed; null when it did not. `is_whole`: it got to its end.
  void end_compaction(const storage::Compaction& pass, const Error* error, bool is_whole, Now now);

  // For metrics: partition_stats.cc.

  void on_replica(NodeId from, const LagRequest& ask, Now now, ShardOutput& outbox);
  /// Every second or so.
  void measure_write_rate(MonotonicTime now);
  [[nodiscard]] PartitionStats stats() const;

  // Damage that reads find: partition_damage.cc.

  /// Not while damage is known.
  [[nodiscard]] bool can_be_scrubbed() const { return !is_offline() && !unreadable_; }
  [[nodiscard]] bool is_scrub_urgent() const { return is_leader() && scrub_.is_urgent(); }
  /// See ReplicaScrub::plan(). Requires: can_be_scrubbed().
  std::optional<storage::ScrubPlan> plan_scrub(Now now) { return scrub_.plan(*log_, now); }
  void on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step,
                   ShardOutput& outbox);
  [[nodiscard]] ScrubStats scrub_stats() const;
  /// Every second or so.
  void maybe_ask_for_scrub(MonotonicTime now, ShardOutput& outbox) const;
  void on_replica(NodeId from, const ScrubRequest& ask, Now now, ShardOutput& outbox);
  void on_replica(NodeId from, const ScrubResponse& answer, Now now, ShardOutput& outbox);

  /// The record at `offset` is there and cannot be read. Remembered until the others can do without
  /// this replica.
  void on_unreadable(Offset offset, const Error& why);
  /// Whether another in-sync replica can lead in its place, or enough others have a follower's
  /// records.
  [[nodiscard]] bool can_be_relieved() const;
  /// What the controller has to be asked now because of on_unreadable().
  std::optional<DamagedReplica> take_damaged(MonotonicTime now);
  /// Whether damage was found in a log that had none, since the last call.
  bool take_new_damage() { return std::exchange(has_new_damage_, false); }

  /// Another replica may lead by now: idempotent producers look for it at once, instead of waiting
  /// for an acknowledgement that may never come.
  void on_replaceable(ShardOutput& outbox);

  void expire_waiters(MonotonicTime now, ShardOutput& outbox);
  /// Retention, and producers that are long silent.
  void maintain(Now now);
  /// After kNoSpace: lets the next append try again.
  void retry_after_no_space();
  void fail_waiters(const Error& error, ShardOutput& outbox);
  /// Before the partition is destroyed: answers who waits, and lets its leader know that nothing is
  /// under way any more.
  void retire(const Error& error, ShardOutput& outbox);
  /// Writes what makes the next start fast and syncs everything.
  void close();

  /// What the writer has to do; empty afterwards.
  std::vector<storage::WriteOp> take_ops();
  /// Whether high watermark or log start have moved since the last call.
  bool take_moved_ends();
  /// Bytes that the high watermark has passed since the last call.
  std::uint64_t take_growth() { return std::exchange(growth_, 0); }
  /// Whether a marker was committed since the last call. It can release a whole transaction to
  /// read_committed, however few bytes the log has grown by.
  bool take_transaction_end() { return std::exchange(has_ended_transaction_, false); }
  /// Bytes appended and not written yet.
  [[nodiscard]] std::uint64_t unwritten_bytes() const { return unwritten_bytes_; }

  [[nodiscard]] const TopicPartitionId& id() const { return id_; }
  [[nodiscard]] const std::string& topic() const { return topic_; }
  [[nodiscard]] bool is_leader() const { return role_.leader == self_; }
  [[nodiscard]] const Followers& followers() const { return followers_; }
  /// Whether on_tick() may have something to do.
  [[nodiscard]] bool needs_ticks() const {
    return hand_over_.has_value() || (!is_leader() && following_.waits());
  }
  [[nodiscard]] bool has_waiters() const {
    return !waiters_.empty() || !deletions_.empty() || !verification_.empty();
  }
  [[nodiscard]] std::size_t waiter_count() const { return waiters_.size(); }
  /// Damaged, lost, or in a directory that is out of use.
  [[nodiscard]] bool is_offline() const;
  /// Why the log directory is out of use, once it is.
  [[nodiscard]] const std::optional<Error>& fenced() const { return fenced_; }
  [[nodiscard]] Offset high_watermark() const { return high_watermark_; }
  [[nodiscard]] std::uint64_t bytes() const { return log_ ? log_->bytes() : 0; }
  [[nodiscard]] const storage::Log* log() const { return log_.get(); }
  [[nodiscard]] storage::Log* log() { return log_.get(); }
  /// Nothing for a topic that is not compacted.
  [[nodiscard]] std::optional<CompactionStats> compaction_stats() const;
  [[nodiscard]] std::string describe() const;

 private:
  struct Appended {
    Offset end_offset;
    std::uint64_t bytes;
  };
  /// Metadata names another leader, and the old one has records that the new one lacks: with acks=1
  /// they may be acknowledged. Until the new one has them both keep the role that they had, but the
  /// old one takes no appends. To everybody else it looks as if the metadata had come a little
  /// later, so nothing else has to know of it.
  struct HandOver {
    LeaderAndIsr next;
    std::optional<LeaderAndIsr> later;  // metadata has gone on since: its turn comes after `next`
    MonotonicTime ends_by;
    MonotonicTime silent_by;      // ... unless something has arrived by then
    Offset progress = kNoOffset;  // what had arrived when this was looked at last
  };

  [[nodiscard]] Status check_leader(LeaderEpoch asked) const;
  /// ... or, for the node itself, whether a follower has a log to tell of.
  [[nodiscard]] Status check_reader(LeaderEpoch asked, bool from_follower) const;
  [[nodiscard]] Status check_append(const AppendRequest& ask) const;
  void store(AppendRequest ask, Now now, ShardOutput& outbox);
  void refuse(const AppendRequest& ask, Error error, ShardOutput& outbox) const;
  [[nodiscard]] bool needs_verification(const kafka::BatchHeader& header) const;
  [[nodiscard]] Status check_parking(const AppendRequest& ask) const;
  void park(AppendRequest ask, Now now, ShardOutput& outbox);
  void ask_coordinators(ShardOutput& outbox);
  void refuse_parked(const std::vector<AppendRequest>& parked, kafka::KafkaError why,
                     MonotonicTime now, ShardOutput& outbox);
  void fail_parked(const Error& error, ShardOutput& outbox);
  [[nodiscard]] Status check_marker(const WriteMarker& write) const;
  /// An error while another replica may lead without this node knowing.
  [[nodiscard]] Status check_contact() const;
  [[nodiscard]] Status check_deletion(Offset asked, Offset upto) const;
  [[nodiscard]] Status check_log() const;
  [[nodiscard]] Offset acked_end() const;
  /// The first offset from `offset` on that may hold a record, as far as the log is committed.
  [[nodiscard]] Offset skip_markers(Offset offset) const;
  /// How many offsets directly below `end` hold no record.
  [[nodiscard]] std::int64_t markers_before(Offset end) const;
  /// Below it the groups of millrace.retention.groups have read every record.
  [[nodiscard]] Offset read_end_of_groups(MonotonicTime now) const;
  [[nodiscard]] std::optional<storage::LeaderEpochCache::EpochEnd> divergence(
      const PartitionFetch& ask) const;
  void change_role(const LeaderAndIsr& role, Now now, ShardOutput& outbox);
  void take_role(const LeaderAndIsr& role, Now now, ShardOutput& outbox);
  bool still_hands_over(MonotonicTime now);
  void maybe_end_hand_over(Now now, ShardOutput& outbox);
  void become_leader(Now now, ShardOutput& outbox);
  void become_follower(ShardOutput& outbox);
  void maybe_start_epoch();
  [[nodiscard]] BrokerEpoch own_epoch() const;
  /// After every event: passes on how far log and replicas have come.
  void advance(Now now, ShardOutput& outbox);
  void maybe_advance_high_watermark();
  void complete_produce_waiters(ShardOutput& outbox);
  void complete_deletions(ShardOutput& outbox);
  [[nodiscard]] Offset feed_start() const;
  void reset(NodeId follower, Offset to, ShardOutput& outbox);
  void keep_high_watermark_in_log();
  [[nodiscard]] bool can_leave_isr() const;
  [[nodiscard]] bool needs_scrubbed_leader() const;
  [[nodiscard]] bool has_scrubbed_leader(MonotonicTime now) const;
  void maybe_mark_damaged(MonotonicTime now);
  void follow_log_start();
  [[nodiscard]] ProduceWaiters::Answer answers(ShardOutput& outbox) const;
  static std::uint64_t pop_below(std::deque<Appended>& appended, Offset end);

  const TopicPartitionId id_;
  const std::string topic_;
  const NodeId self_;
  const ReplicaSurroundings& around_;
  std::unique_ptr<storage::Log> log_;
  LeaderAndIsr role_;
  std::optional<HandOver> hand_over_;
  bool has_new_leader_ = false;
  /// Of followers that know a newer epoch than this replica: answered when it has that, too.
  std::map<NodeId, AttachRequest> early_attaches_;
  Followers followers_;          // as leader
  SessionWithLeader following_;  // as follower
  Offset leader_log_start_{0};
  Offset high_watermark_{0};
  std::pair<Offset, Offset> moved_ends_;  // log start, high watermark at take_moved_ends()
  Offset epoch_start_{0};                 // log end when this node became leader
  /// Of the batch that holds this log start, once somebody needed to know.
  struct FirstBatch {
    Offset log_start;
    Offset base;
  };
  std::optional<FirstBatch> first_batch_;
  KnownReaders readers_;  // as leader
  ProduceWaiters waiters_;
  DeletionWaiters deletions_;
  Verification verification_;
  std::deque<Appended> unwritten_;
  std::deque<Appended> uncommitted_;  // not below the high watermark yet
  /// While it follows: since the high watermark moved last, about as much as it will move by.
  std::uint64_t received_bytes_ = 0;
  std::uint64_t unwritten_bytes_ = 0;
  std::uint64_t growth_ = 0;
  bool has_ended_transaction_ = false;
  RecentRate write_rate_{kWriteRateMemory};
  std::optional<Error> fenced_;
  std::optional<Error> compaction_error_;  // of the last pass
  std::uint32_t failed_compactions_ = 0;   // one after the other
  MonotonicTime next_compaction_;
  /// Of what on_unreadable() was told.
  struct UnreadableRecord {
    Offset offset;
    std::string why;
  };
  std::optional<UnreadableRecord> unreadable_;  // the first
  MonotonicTime next_damage_report_;
  bool has_new_damage_ = false;
  ReplicaScrub scrub_;
  /// The last ScrubResponse.
  struct ScrubbedLeader {
    NodeId node = kNoNode;
    LeaderEpoch epoch = kNoLeaderEpoch;
    MonotonicTime at;
  };
  ScrubbedLeader scrubbed_leader_;
};

}  // namespace millrace::broker
