#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/groups/group_requests.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// Committed offsets, by group and partition.
using GroupOffsets = std::map<std::string, std::map<broker::NamedPartition, Offset>>;

/// An admin client that commits, resets and deletes offsets of several groups without being a
/// member. It never retries a failed request, so such a request may or may not have taken effect.
class GroupOperator {
 public:
  GroupOperator(const ClientSurroundings& around, Random random, std::int32_t partitions);

  /// Stops making changes.
  void finish() { is_finished_ = true; }
  /// Fetches the offsets of the operator's groups and of those with members, retrying until it has
  /// them all.
  void ask_offsets(bool has_mixed_group);
  /// The result of ask_offsets(); nullopt until it is complete.
  [[nodiscard]] std::optional<GroupOffsets> offsets() const;

 private:
  void next();
  void go_on();
  void find_coordinator();
  void change();
  void commit(const std::string& group);
  void delete_offset(const std::string& group);
  void delete_group(const std::string& group);
  void fetch(const std::string& group);

  ClusterClient client_;
  const std::int32_t partition_count_;
  bool is_finished_ = false;
  std::optional<NodeId> coordinator_;
  std::set<std::string> unasked_;
  GroupOffsets told_;
};

}  // namespace millrace::sim
