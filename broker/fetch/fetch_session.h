#pragma once

#include <absl/container/flat_hash_map.h>

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/partition/messages.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The index of a partition in a FetchSession, by which the watches report it.
using SlotIndex = std::uint32_t;

/// A topic as a client names it: by name before Fetch 13, and by id from then on.
struct TopicKey {
  std::string name;
  TopicId id;

  friend auto operator<=>(const TopicKey&, const TopicKey&) = default;
};

struct SessionTopic {
  std::string name;                   // empty unless the topic exists and the client may read it
  TopicCounters* counters = nullptr;  // valid for the session's FetchTerms::metadata_generation
  absl::flat_hash_map<PartitionIndex, SlotIndex> slots;  // never iterated
};
using SessionTopics = std::map<TopicKey, SessionTopic>;

struct FetchPosition {
  Offset offset;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;

  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

/// One partition of a FetchSession.
struct FetchSlot {
  // What the client requests.
  SessionTopics::value_type* topic = nullptr;  // null while the slot is free
  PartitionIndex partition;
  std::int32_t max_bytes = 0;
  FetchPosition position;

  // What the metadata makes of that; see resolve_slot().
  TopicPartitionId id;  // with a zero topic id if there is no such partition
  kafka::KafkaError refusal = kafka::KafkaError::kNone;
  NodeId nearer = kNoNode;  // the preferred read replica, in the client's rack

  // The result of the last read.
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;

  // See respond_to_old_epoch().
  LeaderEpoch hinted_for = kNoLeaderEpoch;  // the client's epoch
  MonotonicTime hinted_at;

 private:
  friend class FetchSession;

  /// While it is at this position, the client would get only the three offsets above.
  std::optional<FetchPosition> idle_at_;
  Offset sent_high_watermark_ = kNoOffset;
  Offset sent_log_start_ = kNoOffset;
  std::uint64_t rank_ = 0;    // responses are filled in this order
  bool has_changed_ = false;  // its watch has fired since the last read began
  bool is_active_ = false;    // it is in FetchSession::active_
};

/// Everything that decides the result of a read, beside the partition and the position.
struct FetchTerms {
  std::uint64_t metadata_generation = 0;  // see MetadataView::generation()
  ConnectionId connection;
  std::string principal;
  std::string rack;
  std::uint64_t min_bytes = 0;
  std::int16_t version = 0;
  bool read_committed = false;
  bool has_client_rack = false;
  bool is_known_client = false;

  friend bool operator==(const FetchTerms&, const FetchTerms&) = default;
};

/// The partitions that one consumer fetches from this node, and which of them a Fetch request has
/// to read (docs/decisions/0052-a-fetch-reads-what-has-changed.md). A slot is *idle* if its last
/// read has shown that there is nothing at its position, and its watch has not fired since.
/// Requests skip idle slots. Owned by the SessionCache; one request at a time uses it.
///
/// Invariant: a slot that is not in `active_` is idle, and the client has its offsets.
class FetchSession {
 public:
  /// `token` is that of the session's watches.
  explicit FetchSession(std::uint64_t token) : token_(token) {}
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;

  [[nodiscard]] std::uint64_t token() const { return token_; }
  [[nodiscard]] std::size_t size() const { return slots_.size() - free_.size(); }
  [[nodiscard]] FetchSlot& slot(SlotIndex index) { return slots_[index]; }
  [[nodiscard]] SessionTopics& topics() { return topics_; }

  // The partitions of a request.

  /// Calls of put() up to end_full_request() replace the session's partitions, and their order.
  void begin_full_request();
  void end_full_request();
  /// Adds the topic if it is new. Requires: put() follows for this topic.
  SessionTopics::value_type& topic(const TopicKey& key) { return *topics_.try_emplace(key).first; }
  void put(SessionTopics::value_type& topic, PartitionIndex partition,
           const FetchPosition& position, std::int32_t max_bytes);
  void remove(const TopicKey& key, PartitionIndex partition);
  /// Whether most slots are free.
  [[nodiscard]] bool is_sparse() const;
  /// Drops the free slots. That gives the others new indexes, so the caller has to cancel the
  /// watches.
  void compact();

  // Reading.

  /// No slot stays idle if the terms are new, or after kFetchFullScanInterval.
  void set_terms(FetchTerms terms, MonotonicTime now);
  [[nodiscard]] const FetchTerms& terms() const { return terms_; }
  void activate_all();
  void on_changes(std::span<const WatchFired::Change> changes);
  /// The sum of the changes since the last begin_read().
  [[nodiscard]] std::uint64_t changed_bytes() const { return changed_bytes_; }
  /// Returns the slots that are not idle, in the order to fill them.
  [[nodiscard]] std::vector<SlotIndex> begin_read();
  void on_read(SlotIndex index, const PartitionFetchResult& result);

  // The response.

  /// Whether the request has named all partitions, so that its response has to do the same.
  [[nodiscard]] bool is_full_request() const { return is_full_request_; }
  /// Returns the slots that the response may have to name, in the order of begin_read().
  [[nodiscard]] std::span<const SlotIndex> begin_response();
  /// Returns whether an incremental response has to name the slot. A slot with records is filled
  /// last from now on, so that full responses starve no partition.
  bool on_response(SlotIndex index, bool has_error, bool has_records);
  void end_request();

 private:
  [[nodiscard]] static bool is_idle(const FetchSlot& slot) {
    return !slot.has_changed_ && slot.idle_at_ == slot.position;
  }
  void activate(SlotIndex index);
  void release(SlotIndex index);
  void sort_active();

  const std::uint64_t token_;
  SessionTopics topics_;  // each has a slot
  std::vector<FetchSlot> slots_;
  std::vector<SlotIndex> free_;
  std::vector<SlotIndex> active_;     // may hold free slots
  std::vector<SlotIndex> requested_;  // by the current full request, in its order
  bool is_full_request_ = false;
  std::uint64_t next_rank_ = 1;
  std::uint64_t first_requested_rank_ = 0;
  std::uint64_t changed_bytes_ = 0;
  FetchTerms terms_;
  MonotonicTime next_full_scan_;
};

}  // namespace millrace::broker
