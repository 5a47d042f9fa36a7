#pragma once

#include <deque>
#include <set>

#include "broker/backup/job_io.h"

namespace millrace::broker {

/// Visits all objects that some tiers need, depth first. It reads from the bucket, never from the
/// cache. Owned by a NeededObjects.
class TierWalk {
 public:
  /// The manifest of one tier.
  struct Root {
    TopicPartitionId id;
    storage::TierEntry manifest;  // begins at the log start offset
  };
  struct Visitor {
    /// For each manifest, page and footer, with the number of its root.
    std::function<void(std::size_t, const storage::TierEntry&)> on_object;
    /// A part is missing or corrupt, so the objects that it lists are not visited.
    std::function<void(std::size_t, const Error&)> on_error;
    JobIo::Done done;
    bool reads_records = false;
    /// Skips most of what a root shares with its neighbours.
    bool skips_repeats = false;
  };

  /// Both arguments outlive the walk.
  TierWalk(JobIo& io, const std::vector<Root>& roots) : io_(io), roots_(roots) {}

  /// Visits the roots with these numbers. Requires: no earlier run is in progress.
  void run(std::vector<std::size_t> numbers, Visitor visitor);

 private:
  struct Read {
    std::size_t root = 0;
    std::vector<storage::TierEntry> entries;  // one index, or adjoining blocks
  };
  using Visited = std::set<std::tuple<std::string, std::uint64_t, Offset>>;

  void advance();
  bool is_repeat(const Read& read);
  void begin(const Read& read);
  void on_index(std::size_t root, const storage::TierIndex& index);

  JobIo& io_;
  const std::vector<Root>& roots_;
  Visitor visitor_;
  std::vector<std::size_t> waiting_roots_;
  std::vector<Read> stack_;
  Visited visited_;
  std::deque<Visited::iterator> visited_order_;
  std::size_t in_flight_ = 0;
};

}  // namespace millrace::broker
