#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/ids.h"

namespace millrace::sim {

/// Checks the invariants of a group with members of both protocols, against the responses that they
/// received. "Epoch" also means a classic generation here. The invariants are named as in
/// docs/invariants.md.
///
/// Owner: the GroupScenario.
class MixedGroupOracle {
 public:
  struct Owner {
    int member = 0;
    std::int32_t epoch = 0;
  };
  /// What the members knew when a request was sent.
  struct Moment {
    std::int32_t epoch = 0;                  // the highest that came with an assignment
    std::map<PartitionIndex, Owner> owners;  // each partition's owner in the highest epoch
    std::map<PartitionIndex, Offset> committed;
  };

  explicit MixedGroupOracle(std::function<void(const std::string&)> on_violation)
      : violated_(std::move(on_violation)) {}

  [[nodiscard]] const Moment& now() const { return now_; }

  /// `joined`: when the member began to join under its present id.
  void on_assigned(int member, std::int32_t epoch, const std::set<PartitionIndex>& partitions,
                   const Moment& joined);
  void on_committed(int member, PartitionIndex partition, Offset offset, const Moment& asked);
  void on_fetched(std::int32_t epoch, PartitionIndex partition, Offset offset, const Moment& asked);
  /// The partition's leader does not know a member whose session cannot have ended.
  void on_forgotten(int member);

  [[nodiscard]] std::uint64_t commits() const { return commits_; }

 private:
  std::function<void(const std::string&)> violated_;
  Moment now_;
  std::map<std::pair<std::int32_t, PartitionIndex>, int> owners_;    // by epoch
  std::map<std::pair<int, PartitionIndex>, std::int32_t> last_got_;  // epoch by member
  std::uint64_t commits_ = 0;
};

}  // namespace millrace::sim
