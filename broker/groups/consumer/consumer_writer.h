#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/classic_rebalance.h"
#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/consumer/write_queue.h"
#include "broker/groups/group.h"
#include "broker/groups/group_actions.h"
#include "broker/groups/group_context.h"

namespace millrace::broker {

/// Stores a consumer group, and holds answers back until what they tell is committed. A value for
/// one event on one group (docs/decisions/0023-consumer-groups.md).
///
/// Requests change the group at once. One batch is under way at a time; it has the current value of
/// every key that changed since the last one, so the log only ever has states that the group was
/// in. The keys of a refused batch go into the next one, and nothing is rolled back.
///
/// A group goes back to the classic protocol by a batch that deletes its keys and writes the
/// classic record. It becomes a classic group when that is committed; if it has changed meanwhile,
/// the next batch writes it as a consumer group again.
class ConsumerWriter {
 public:
  /// Both outlive it, `context` also what it stores. Requires: group.consumer.
  ConsumerWriter(Group& group, const GroupContext& context)
      : group_(group), consumers_(*group.consumer), queue_(consumers_.queue), context_(context) {}

  /// Answers once the member's epoch and partitions are committed, at once if they are. Otherwise
  /// `refused` is the answer, within kCoordinatorStoreTimeMax.
  void answer_when_stored(const std::string& member_id, const GroupReplyAddress& to,
                          GroupResponse response, GroupResponse (*refused)(kafka::KafkaError));
  /// Tells when the group is a classic one, or has got a member. Requires: it has none.
  void when_classic(GroupActions::Completion completion);
  /// After every change.
  void maybe_store();
  void on_tick();
  [[nodiscard]] bool has_unstored_changes() const {
    return queue_.under_way || !queue_.next.changes.empty() || queue_.next.is_classic ||
           !queue_.next.waiters.empty();
  }
  void resign();

 private:
  void wait(std::deque<StoreWaiter>& waiters, GroupActions::Completion completion);
  [[nodiscard]] bool should_become_classic() const;
  [[nodiscard]] std::vector<KeyedRecord> records_of(const GroupChanges& changes) const;
  [[nodiscard]] std::vector<KeyedRecord> records_as_classic(const GroupChanges& changes) const;
  /// May end the group's life as a consumer group, and with it this value's.
  void on_outcome(bool is_committed);

  Group& group_;
  ConsumerGroup& consumers_;
  WriteQueue& queue_;
  const GroupContext& context_;
};

}  // namespace millrace::broker
