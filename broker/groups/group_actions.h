#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "broker/coordination/coordinator.h"
#include "broker/groups/group.h"
#include "broker/groups/group_config.h"
#include "broker/ports.h"

namespace millrace::broker {

/// What comes out of a coordinator while it handles one event, and what it waits for. Owned by the
/// GroupCoordinator.
///
/// Story of an append: its records are committed, or refused, mostly within milliseconds. While
/// followers are silent nobody knows: then whoever waits is told so after kCoordinatorStoreTimeMax,
/// and the records may still be committed. What they change is applied when that happens, as the
/// next coordinator would, and never when another node takes over first.
class GroupActions {
 public:
  /// For whoever waits, called once: without an error when the records are committed; with one when
  /// they are refused, or when nobody knows in time.
  using Completion = absl::AnyInvocable<void(kafka::KafkaError) &&>;
  /// For what the records change, called once when the outcome is known, before Completion.
  using ApplyOutcome = absl::AnyInvocable<void(bool is_committed) &&>;
  using Append = CoordinatorAppend;

  GroupActions(const GroupConfig& settings, const Now& clock, Random random)
      : config(settings), now(clock), random_(random) {}

  const GroupConfig config;
  const Now& now;  // the time of the event that is being handled

  void answer(const GroupReplyAddress& to, GroupResponse response) {
    answers_.emplace_back(to, std::move(response));
  }
  /// Every record is stored, or none.
  void store(std::vector<KeyedRecord> records, Completion completion,
             ApplyOutcome apply_outcome = nullptr,
             std::optional<TransactionalWrite> transaction = std::nullopt);
  /// The outcome of an append: without an error the records are committed, otherwise they are not
  /// and will not be while this node coordinates.
  void on_outcome(std::uint64_t number, kafka::KafkaError error);
  /// Whoever has waited for too long is told that nobody knows.
  void on_tick();
  /// Nobody will learn the outcomes here.
  void fail_all(kafka::KafkaError error);

  void tell(GroupRebalance rebalance) { rebalances_.push_back(std::move(rebalance)); }
  /// "<prefix>-<uuid>", as Kafka makes them.
  std::string new_member_id(const std::string& prefix) {
    return prefix + "-" + Uuid::random(random_).to_string();
  }

  std::vector<std::pair<GroupReplyAddress, GroupResponse>> take_answers() {
    return std::exchange(answers_, {});
  }
  std::vector<Append> take_appends() { return std::exchange(appends_, {}); }
  std::vector<GroupRebalance> take_rebalances() { return std::exchange(rebalances_, {}); }

 private:
  struct Undecided {
    std::size_t bytes = 0;
    ApplyOutcome apply_outcome;
  };
  struct Waiting {
    MonotonicTime end;
    Completion completion;
  };

  void tell_waiting(std::uint64_t number, kafka::KafkaError error);

  Random random_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, Undecided> undecided_;  // by number of the append, as the next
  std::map<std::uint64_t, Waiting> waiting_;
  std::size_t undecided_bytes_ = 0;
  std::vector<std::pair<GroupReplyAddress, GroupResponse>> answers_;
  std::vector<Append> appends_;
  std::vector<GroupRebalance> rebalances_;
};

}  // namespace millrace::broker
