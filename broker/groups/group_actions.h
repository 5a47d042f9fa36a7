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

/// Collects the responses and appends that a coordinator produces while it handles an event, and
/// tracks the appends that are in flight. Owned by the GroupCoordinator.
///
/// An append is usually committed or rejected within milliseconds. While followers do not respond,
/// its outcome is unknown: the waiting request then fails after kCoordinatorStoreTimeMax, although
/// the records may still be committed. If the records are committed later, the coordinator applies
/// them then, as the next coordinator would. The coordinator never applies them if another node
/// takes over first.
class GroupActions {
 public:
  /// Completes the request that waits for an append. Called once: with kNone when the records are
  /// committed, and with an error when they are rejected or the wait times out.
  using Completion = absl::AnyInvocable<void(kafka::KafkaError) &&>;
  /// Applies an append's outcome to the groups; fail_all() passes false. Called once: just before
  /// the Completion, or after it if the request timed out while the append was still in flight.
  using ApplyOutcome = absl::AnyInvocable<void(bool is_committed) &&>;
  using Append = CoordinatorAppend;

  GroupActions(const GroupConfig& settings, const Now& clock, Random random)
      : config(settings), now(clock), random_(random) {}

  const GroupConfig config;
  const Now& now;  // the time of the event that is being handled

  void reply(const GroupReplyAddress& to, GroupResponse response) {
    responses_.emplace_back(to, std::move(response));
  }
  /// Appends the records in one batch, so that all of them are committed or none.
  void store(std::vector<KeyedRecord> records, Completion completion,
             ApplyOutcome apply_outcome = nullptr,
             std::optional<TransactionalWrite> transaction = std::nullopt);
  /// Reports the outcome of an append. With kNone the records are committed. With an error the
  /// records are not committed, and will not be while this node is the coordinator.
  void on_outcome(std::uint64_t number, kafka::KafkaError error);
  /// Fails the requests that have waited too long with COORDINATOR_NOT_AVAILABLE.
  void on_tick();
  /// Fails all appends in flight, because this coordinator will not learn their outcomes.
  void fail_all(kafka::KafkaError error);

  void report_rebalance(GroupRebalance rebalance) { rebalances_.push_back(std::move(rebalance)); }
  std::uint64_t random_number() { return random_.next(); }
  /// Returns "<prefix>-<uuid>", the format of Kafka's member ids.
  std::string new_member_id(const std::string& prefix) {
    return prefix + "-" + Uuid::random(random_).to_string();
  }

  std::vector<std::pair<GroupReplyAddress, GroupResponse>> take_responses() {
    return std::exchange(responses_, {});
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

  void complete_waiter(std::uint64_t number, kafka::KafkaError error);

  Random random_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, Undecided> undecided_;  // by append number, like waiting_
  std::map<std::uint64_t, Waiting> waiting_;
  std::size_t undecided_bytes_ = 0;
  std::vector<std::pair<GroupReplyAddress, GroupResponse>> responses_;
  std::vector<Append> appends_;
  std::vector<GroupRebalance> rebalances_;
};

}  // namespace millrace::broker
