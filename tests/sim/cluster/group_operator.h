#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/groups/group_requests.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// The offsets of groups.
using GroupOffsets = std::map<std::string, std::map<broker::NamedPartition, Offset>>;

/// An operator who commits, resets and deletes offsets of several groups without being a member,
/// and never repeats a request that failed: whether it took effect is for others to find out.
class GroupOperator {
 public:
  GroupOperator(const ClientSurroundings& around, Random random, std::int32_t partitions);

  /// Changes nothing any more.
  void finish() { is_finished_ = true; }
  /// Asks for the offsets of its groups, and of the one that has members, until it is told all.
  void ask_offsets(bool has_mixed_group);
  /// What it was told then; nothing before it has everything.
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
