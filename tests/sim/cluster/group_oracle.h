#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace millrace::sim {

/// What must hold for a consumer group, whatever happens. It knows what every member was told. The
/// names G1 to G5 are those of docs/invariants.md; group_check.cc has G7.
///
/// Owner: the ClusterWorld.
class GroupOracle {
 public:
  /// What members knew when a request left. Who is told something later may have been asked before.
  struct Moment {
    std::int32_t generation = 0;  // the newest whose assignment a member had
    std::map<PartitionIndex, Offset> committed;
  };

  explicit GroupOracle(std::function<void(const std::string&)> on_violation)
      : violated_(std::move(on_violation)) {}

  [[nodiscard]] const Moment& now() const { return now_; }

  /// The member was told that it reads these.
  void on_assigned(int member, std::int32_t generation,
                   const std::vector<PartitionIndex>& partitions, const Moment& asked);
  /// The group was told that the member's commit is stored.
  void on_committed(std::int32_t generation, PartitionIndex partition, Offset offset,
                    const Moment& asked);
  /// The member was told where the group is.
  void on_fetched(std::int32_t generation, PartitionIndex partition, Offset offset,
                  const Moment& asked);

  [[nodiscard]] std::uint64_t commits() const { return commits_; }

 private:
  std::function<void(const std::string&)> violated_;
  Moment now_;
  std::map<std::pair<std::int32_t, PartitionIndex>, int> owners_;  // by generation
  std::uint64_t commits_ = 0;
};

}  // namespace millrace::sim
