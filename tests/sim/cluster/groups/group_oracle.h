#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace millrace::sim {

/// Checks the invariants of a consumer group against the responses that its members received. The
/// names G1 to G5 are those of docs/invariants.md; group_scenario.cc has G7.
///
/// Owner: the GroupScenario.
class GroupOracle {
 public:
  /// What the members knew when a request was sent. Responses are checked against this, because a
  /// later response may belong to an earlier request.
  struct Moment {
    std::int32_t generation = 0;  // the newest whose assignment a member had
    std::map<PartitionIndex, Offset> committed;
  };

  explicit GroupOracle(std::function<void(const std::string&)> on_violation)
      : violated_(std::move(on_violation)) {}

  [[nodiscard]] const Moment& now() const { return now_; }

  /// The member received this assignment.
  void on_assigned(int member, std::int32_t generation,
                   const std::vector<PartitionIndex>& partitions, const Moment& asked);
  /// The coordinator acknowledged a member's offset commit.
  void on_committed(std::int32_t generation, PartitionIndex partition, Offset offset,
                    const Moment& asked);
  /// OffsetFetch returned this committed offset to a member.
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
