#pragma once

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "broker/coordination/coordinator_log.h"
#include "broker/planted.h"

namespace millrace::broker {

/// Returns the partitions of a topic that this shard owns and that have a replica on this node.
std::set<TopicPartitionId> hosted_partitions(const ShardContext& shard, std::string_view topic);
/// Returns the partition's leader epoch if this node leads it.
std::optional<LeaderEpoch> own_leader_epoch(const ShardContext& shard, const TopicPartitionId& id);

/// Runs the coordinators of one internal topic on one shard. For each partition that this node
/// leads, the runtime creates and loads an `Active` (a subclass of Coordinator), delivers responses
/// to that coordinator, and calls resign() when the leader epoch ends. Owned by the host of the
/// coordinators, such as the TransactionHost.
template <class Active>
class CoordinatorRuntime {
 public:
  using Factory = std::function<std::unique_ptr<Active>(CoordinatorLog&)>;

  /// `shard` and `topic` outlive the runtime. The Shard has to pass all responses whose tokens
  /// belong to `token_owner` to on_response().
  CoordinatorRuntime(ShardContext& shard, std::string_view topic, TokenOwner token_owner,
                     Factory factory)
      : shard_(shard), topic_(topic), factory_(std::move(factory)), in_flight_(token_owner) {}

  void on_metadata() {
    for (auto at = logs_.begin(); at != logs_.end();) {
      bool is_same_epoch = own_leader_epoch(shard_, at->first) == at->second.epoch();
      if (planted(Bug::kGroupsKept)) is_same_epoch = true;
      if (!is_same_epoch) at->second.coordinator().resign();
      at = is_same_epoch ? std::next(at) : logs_.erase(at);
    }
    for (const TopicPartitionId& id : hosted_partitions(shard_, topic_)) {
      if (const auto epoch = own_leader_epoch(shard_, id))
        logs_.try_emplace(id, shard_, in_flight_, factory_, topic_, id, *epoch);
    }
  }

  void on_response(std::uint64_t token, AnyResponse response) {
    in_flight_.on_response(token, response);
  }

  void on_tick() {
    for (auto& [id, log] : logs_) log.on_tick();
    for_each_loaded([](Active& coordinator) { coordinator.on_tick(); });
  }

  /// Returns the error for requests to the partition's coordinator, or kNone if it can serve them.
  [[nodiscard]] kafka::KafkaError check_available(const TopicPartitionId& id) const {
    const auto found = logs_.find(id);
    return found == logs_.end() ? kafka::KafkaError::kNotCoordinator
                                : found->second.check_available();
  }
  /// Returns null unless the partition has a loaded coordinator here.
  [[nodiscard]] Active* find_loaded(const TopicPartitionId& id) const {
    const auto found = logs_.find(id);
    return found != logs_.end() && found->second.is_loaded() ? &active(found->second) : nullptr;
  }
  /// Returns the partition's coordinator, loaded or not, if this node leads it in that epoch.
  [[nodiscard]] Active* find_in_epoch(const TopicPartitionId& id, LeaderEpoch epoch) const {
    const auto found = logs_.find(id);
    return found != logs_.end() && found->second.epoch() == epoch ? &active(found->second)
                                                                  : nullptr;
  }
  [[nodiscard]] bool is_loading(const TopicPartitionId& id) const {
    return logs_.contains(id) && find_loaded(id) == nullptr;
  }

  /// Visits the coordinators in the order of their partitions, including those that are loading.
  template <class Visit>
  void for_each(Visit visit) const {
    for (const auto& [id, log] : logs_) visit(active(log));
  }
  template <class Visit>
  void for_each_loaded(Visit visit) const {
    for (const auto& [id, log] : logs_) {
      if (log.is_loaded()) visit(active(log));
    }
  }

  [[nodiscard]] std::size_t size() const { return logs_.size(); }
  [[nodiscard]] std::size_t loading_count() const {
    std::size_t loading = logs_.size();
    for_each_loaded([&](const Active&) { --loading; });
    return loading;
  }

 private:
  static Active& active(const CoordinatorLog& log) {
    return static_cast<Active&>(log.coordinator());
  }

  ShardContext& shard_;
  const std::string_view topic_;
  const CoordinatorLog::Factory factory_;
  InFlightRequests in_flight_;
  std::map<TopicPartitionId, CoordinatorLog> logs_;
};

}  // namespace millrace::broker
