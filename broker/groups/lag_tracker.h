#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/ports.h"
#include "broker/shard_config.h"

namespace millrace::broker {

/// What the leaders of partitions last said of the committed offsets of the groups in one partition
/// of __consumer_offsets. For metrics and for the expiry of offsets: a question or an answer may be
/// lost. Owned by the ActiveGroupCoordinator.
class LagTracker {
 public:
  /// Before each round, for every committed offset.
  void note(const std::string& group, const TopicPartitionId& id, Offset committed);
  /// The questions of a round, without epoch and session. Forgets what was not noted for it.
  std::vector<LagRequest> take_questions();
  void on_answer(const LagResponse& answer, Now now);

  /// Nothing without an answer in the last kLagAgeMax.
  [[nodiscard]] std::optional<GroupLag> lag(const std::string& group, const TopicPartitionId& id,
                                            MonotonicTime now) const;
  /// Whether the leader has said lately that no record follows `committed`, or that the next one is
  /// deleted.
  [[nodiscard]] bool cannot_read_on(const std::string& group, const TopicPartitionId& id,
                                    Offset committed, MonotonicTime now) const;

 private:
  struct Position {
    Offset committed;
    bool is_noted = false;
    bool is_asked = false;  // a later answer about `committed` is not about where the group is
    std::optional<MonotonicTime> answered_at;
    Offset answered = kNoOffset;      // what was committed then
    Offset next_record = kNoOffset;   // `answered`, or the offset behind the markers there
    Offset first_unread = kNoOffset;  // that `lag` is about
    Offset counted_start{0};          // losses below are in lost_records_total
    GroupLag lag;
  };
  static void update(Position& position, const LagResponse& answer,
                     const LagResponse::Unread& unread, Now now);

  std::map<TopicPartitionId, std::map<std::string, Position>> positions_;  // ... and by group
  /// Positions that wait for a response. The trackers of a shard all see each other's responses.
  std::map<TopicPartitionId, std::size_t> unanswered_;
};

}  // namespace millrace::broker
