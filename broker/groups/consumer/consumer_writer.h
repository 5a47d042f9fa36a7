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

namespace millrace::broker {

/// What the consumer groups of one coordinator work with. Owned by the GroupCoordinator.
struct ConsumerSurroundings {
  GroupActions& actions;
  TopicCatalog& topics;
  const ClassicRebalance::Find& find;
};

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
  /// Both outlive it, `around` also what it stores. Requires: group.consumer.
  ConsumerWriter(Group& group, const ConsumerSurroundings& around)
      : group_(group), consumers_(*group.consumer), queue_(consumers_.queue), around_(around) {}

  /// Answers once the member's epoch and partitions are committed, at once if they are. Otherwise
  /// `refused` is the answer, within kCoordinatorStoreTimeMax.
  void answer_when_stored(const std::string& member_id, const GroupReplyAddress& to,
                          GroupResponse response, GroupResponse (*refused)(kafka::KafkaError));
  /// Tells when the group is a classic one, or has got a member. Requires: it has none.
  void when_classic(GroupActions::Told told);
  /// After every change.
  void maybe_store();
  void on_tick();
  [[nodiscard]] bool has_unstored_changes() const {
    return queue_.under_way || !queue_.next.changes.empty() || queue_.next.is_classic ||
           !queue_.next.waiters.empty();
  }
  void resign();

 private:
  void wait(std::deque<StoreWaiter>& waiters, GroupActions::Told told);
  [[nodiscard]] bool should_become_classic() const;
  [[nodiscard]] std::vector<KeyedRecord> records_of(const GroupChanges& changes) const;
  [[nodiscard]] std::vector<KeyedRecord> records_as_classic(const GroupChanges& changes) const;
  /// May end the group's life as a consumer group, and with it this value's.
  void on_outcome(bool is_committed);

  Group& group_;
  ConsumerGroup& consumers_;
  WriteQueue& queue_;
  const ConsumerSurroundings& around_;
};

}  // namespace millrace::broker
