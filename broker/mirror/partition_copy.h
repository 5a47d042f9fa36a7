#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "broker/mirror/copied_log.h"
#include "broker/mirror/copy_progress.h"
#include "broker/mirror/partition_promotion.h"
#include "broker/mirror/source_batches.h"
#include "controller/metadata/subjects/mirrors.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/messages/metadata.h"

namespace millrace::broker {

/// Copies one partition from the source during one of its leader epochs here, and seals it for a
/// promotion. It says which request it needs next; its owner, the MirrorFetcher, sends that
/// together with those of other partitions. docs/decisions/0029-mirrors.md has the reasons for the
/// rules.
///
/// Invariants:
///  1. After every start, pause and error, nothing is appended before the last copied batch
///     has been compared with that of the source.
///  2. Nothing is appended after the partition is sealed, unless the promotion is cancelled.
class PartitionCopy {
 public:
  enum class Need : std::uint8_t { kNothing, kMetadata, kLogStart, kLogEnd, kFetch };
  /// Where the source has the partition.
  struct Route {
    HostPort broker;
    LeaderEpoch leader_epoch;
    TopicId topic_id;  // zero if the source has no topic ids
    std::size_t partition_count = 0;
  };
  /// What one committed append has added.
  struct Copied {
    std::size_t bytes = 0;
    std::int64_t skipped_offsets = 0;
  };

  /// `on_appended` is called when an append has been committed or has failed. Requires: a mirror
  /// has created `topic`.
  PartitionCopy(MirrorContext& context, const controller::Topic& topic, PartitionIndex index,
                std::function<void(const Copied&)> on_appended);

  [[nodiscard]] const std::string& topic() const { return topic_; }
  [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }
  /// Applies the current metadata of the topic and its mirror.
  void on_metadata(const controller::Topic& topic, bool is_paused);
  void on_tick();

  [[nodiscard]] Need need() const;
  /// Set whenever need() is a request to a leader.
  [[nodiscard]] const std::optional<Route>& route() const { return route_; }
  [[nodiscard]] LeaderEpoch source_epoch() const {
    return route_ ? route_->leader_epoch : kNoLeaderEpoch;
  }
  [[nodiscard]] TopicId source_topic_id() const { return route_ ? route_->topic_id : TopicId(); }
  [[nodiscard]] Offset fetch_offset() const;
  [[nodiscard]] std::chrono::milliseconds fetch_wait() const { return fetch_wait_; }
  /// Returns false while too many copies wait to be committed.
  [[nodiscard]] bool has_room() const { return log_.has_room(); }
  /// Whether the source has long returned no records although it has some. Other partitions may
  /// have filled the responses, so the next fetch has to leave those out.
  [[nodiscard]] bool is_starved() const { return is_starved_; }
  /// Records that the needed request is in flight, and returns its ticket. The source may hold it
  /// for `wait`.
  std::uint64_t begin_request(std::chrono::milliseconds wait = kSourceFetchWait);
  /// Returns whether the response with this ticket still counts. If so, the caller has to pass it
  /// to one of the functions below.
  [[nodiscard]] bool end_request(std::uint64_t ticket);

  void on_source_metadata(const kafka::MetadataResponse::MetadataResponseTopic& topic,
                          const std::map<NodeId, HostPort>& brokers);
  /// Returns whether it has appended anything. `is_first` is as for check_source_batches().
  bool on_fetched(const kafka::FetchResponse::PartitionData& data, bool is_first);
  /// Follows on_fetched() if no partition in the response has records.
  void on_response_without_records();
  void on_log_start(Offset start);
  void on_log_end(Offset end);
  void on_source_error(kafka::KafkaError error);
  void on_error(std::string problem);
  /// Returns false if a promotion only has to compare the last batch of a complete copy.
  [[nodiscard]] bool needs_space() const {
    return state_ != controller::MirrorState::kPromoting || progress_.source_end() > log_.end();
  }
  /// Replaces a fetch. The log start offset still follows the source, which frees space.
  void wait_for_space(std::string problem);

  /// Returns the report that is due for the controller, if any.
  std::optional<controller::MirrorReport> take_report();
  /// Returns a problem that has lasted for kCopyProblemLogDelay, once.
  std::optional<std::string> take_lasting_problem();
  [[nodiscard]] CopyStats stats() const;

 private:
  void start_over();
  void clear_problem();
  [[nodiscard]] bool is_stopped() const;
  [[nodiscard]] std::string name() const;
  void fail_topic(const std::string& why);
  bool compare_last_batch(const SourceBatches& batches, Offset high_watermark);
  bool check_continues_copy(std::span<const kafka::BatchView> batches);
  bool copy_batches(std::span<const kafka::BatchView> batches,
                    const kafka::FetchResponse::PartitionData& data);
  bool append(std::span<const kafka::BatchView> batches,
              const kafka::FetchResponse::PartitionData& data);
  void on_appended(const Result<std::size_t>& bytes, const CopyProgress::Step& step,
                   std::int64_t skipped_offsets);
  void maybe_distrust_source();
  void note_compacted_records();
  void on_shorter_source(Offset end);
  [[nodiscard]] bool has_progress_to_report() const;

  MirrorContext& context_;
  const std::string topic_;
  const TopicPartitionId id_;
  const LeaderEpoch epoch_;
  const std::function<void(const Copied&)> on_appended_;
  CopiedLog log_;
  CopyProgress progress_;

  // From the metadata.
  TopicId source_id_;
  controller::MirrorState state_ = controller::MirrorState::kCopying;
  Offset attempt_ = kNoOffset;
  bool accepts_loss_ = false;
  bool is_paused_ = false;
  std::size_t partition_count_ = 0;
  controller::MirroredPartition recorded_;

  std::optional<Route> route_;
  bool is_compared_ = false;
  /// After a fetch that was out of range, the bound of the source's log to request next.
  Need bound_needed_ = Need::kNothing;
  bool has_seen_batch_across_end_ = false;  // since the last append
  Offset skip_to_{0};  // the source has no records between the end of the copy and this offset
  std::uint64_t ticket_ = 0;  // of the request in flight; 0: none
  MonotonicTime requested_at_;
  Duration requested_wait_{0};
  std::chrono::milliseconds fetch_wait_ = kSourceFetchWait;  // see kSourceFetchWaitMax
  MonotonicTime retry_at_;
  Backoff retry_backoff_{kCopyRetryMin, kCopyRetryMax};
  std::optional<MonotonicTime> shorter_since_;
  std::optional<MonotonicTime> withheld_since_;  // the source has more, and returns no records
  bool is_starved_ = false;
  bool waits_for_space_ = false;
  bool is_source_end_outdated_ = false;  // it was last seen before a forced promotion
  std::string problem_;
  std::optional<MonotonicTime> log_problem_at_;
  std::string failure_;  // until the metadata has it
  bool may_lack_tombstones_ = false;
  PartitionPromotion promotion_;
  MonotonicTime next_end_check_;
  MonotonicTime next_report_;
};

}  // namespace millrace::broker
