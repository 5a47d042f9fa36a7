#include "tests/sim/cluster/mutants.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <thread>
#include <vector>

#include "broker/planted.h"
#include "controller/planted.h"
#include "storage/planted.h"

namespace millrace::sim {

#ifdef MILLRACE_PLANTED_BUGS
namespace {

/// The most seeds that are tried for each planted bug.
constexpr std::uint64_t kSeedsForMutant = 10'000;

struct Mutant {
  std::string_view name;
  broker::Bug broker = broker::Bug::kNone;
  controller::Bug controller = controller::Bug::kNone;
  storage::Bug storage = storage::Bug::kNone;
};

/// The controller's bugs that concern replicas; tests/sim/main.cc has the others.
constexpr std::array kOfReplicas{controller::Bug::kRegistrationKeepsLeads,
                                 controller::Bug::kLeaderEpochKept,
                                 controller::Bug::kFencedElected,
                                 controller::Bug::kElrIgnored,
                                 controller::Bug::kElrKept,
                                 controller::Bug::kMovedTooEarly,
                                 controller::Bug::kMovedLeaderKept,
                                 controller::Bug::kEpochKeptOnRemoval,
                                 controller::Bug::kLostKept};

std::vector<Mutant> all_mutants() {
  std::vector<Mutant> mutants;
  for (const auto& [bug, name] : broker::kBugs) {
    // Both leader and controller check the broker epoch of a follower that has caught up.
    const bool has_second_look = bug == broker::Bug::kOldIncarnationCounted;
    mutants.push_back(
        {name, bug,
         has_second_look ? controller::Bug::kStaleBrokerEpochAdded : controller::Bug::kNone});
  }
  for (const auto& [bug, name] : controller::kBugs) {
    if (std::find(kOfReplicas.begin(), kOfReplicas.end(), bug) != kOfReplicas.end())
      mutants.push_back({.name = name, .controller = bug});
  }
  for (const auto& [bug, name] : storage::kBugs) {
    // Log and coordinator both compare the epoch of a transaction's first batch.
    const bool has_second_look = bug == storage::Bug::kEmptyProducerUnfenced;
    mutants.push_back(
        {.name = name,
         .broker = has_second_look ? broker::Bug::kOldEpochUnverified : broker::Bug::kNone,
         .storage = bug});
  }
  return mutants;
}

/// Runs the seed in a child process, because failed checks abort. The child exits with 0 if the
/// seed passes.
pid_t begin_to_try(const Mutant& mutant, std::uint64_t seed,
                   const std::function<bool(std::uint64_t)>& is_well) {
  std::fflush(nullptr);
  const pid_t child = fork();
  if (child != 0) return child;
  broker::the_planted_bug = mutant.broker;
  controller::the_planted_bug = mutant.controller;
  storage::the_planted_bug = mutant.storage;
  if (std::freopen("/dev/null", "w", stderr) == nullptr ||
      std::freopen("/dev/null", "w", stdout) == nullptr)
    _exit(0);
  _exit(is_well(seed) ? 0 : 1);
}

/// Returns the first seed that detects the bug. Runs one seed per core at a time.
std::optional<std::uint64_t> seed_that_finds(const Mutant& mutant, std::uint64_t from,
                                             const std::function<bool(std::uint64_t)>& is_well) {
  const auto cores = std::max(1U, std::thread::hardware_concurrency());
  for (std::uint64_t tried = 0; tried < kSeedsForMutant; tried += cores) {
    std::vector<pid_t> children;
    children.reserve(cores);
    for (std::uint64_t i = 0; i < cores; ++i)
      children.push_back(begin_to_try(mutant, from + tried + i, is_well));
    std::optional<std::uint64_t> found;
    for (std::uint64_t i = 0; i < cores; ++i) {
      int status = 0;
      waitpid(children[i], &status, 0);
      if (status != 0 && !found) found = from + tried + i;
    }
    if (found) return found;
  }
  return std::nullopt;
}

}  // namespace

int find_mutants(std::uint64_t from, const std::string& name,
                 const std::function<bool(std::uint64_t)>& is_well) {
  std::size_t found = 0;
  auto mutants = all_mutants();
  std::erase_if(mutants, [&](const auto& each) { return !name.empty() && each.name != name; });
  for (const auto& mutant : mutants) {
    const auto seed = seed_that_finds(mutant, from, is_well);
    found += seed ? 1 : 0;
    fmt::print("{}: {}\n", mutant.name,
               seed ? fmt::format("found by seed {}, after {} others", *seed, *seed - from)
                    : std::string("NOT FOUND"));
    std::fflush(stdout);
  }
  fmt::print("found {} of {}\n", found, mutants.size());
  return found == mutants.size() && !mutants.empty() ? 0 : 1;
}
#else
int find_mutants(std::uint64_t, const std::string&, const std::function<bool(std::uint64_t)>&) {
  fmt::print("this build has no planted bugs; sim_cluster_planted has\n");
  return 2;
}
#endif

}  // namespace millrace::sim
