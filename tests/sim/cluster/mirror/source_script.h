#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string_view>

#include "base/random.h"
#include "tests/sim/cluster/mirror/mirror_oracle.h"
#include "tests/sim/cluster/scheduler.h"

namespace millrace::sim {

enum class MirrorEvent : std::uint8_t {
  kCompacted,
  kDeleted,
  kElected,
  kDown,
  kTruncated,
  kRecreated,
  kPaused,
  kFailed,
  kProven,
  kForced,
};
inline constexpr std::array<std::string_view, 10> kMirrorEventNames{
    "source compacted", "source deleted records", "source elected a leader",
    "source down",      "source truncated",       "source recreated the topic",
    "mirror paused",    "mirrored topic failed",  "promotion proven",
    "promotion forced"};
/// How often each MirrorEvent has happened.
using MirrorCounts = std::array<std::uint64_t, kMirrorEventNames.size()>;

inline constexpr const char* kMirroredGroup = "mirrored-group";
/// The id of the source's idempotent producer. Its transactional producers have the next ids.
inline constexpr std::int64_t kSourceProducer = 1;

/// Plays the producers, the consumer group, the log cleaner and the faults of a mirror's source.
/// Owner: the MirrorScenario.
class SourceScript {
 public:
  /// Creates the topic at the source, and begins. All references outlive the script.
  SourceScript(Scheduler& scheduler, Random random, ScriptedSource& source, MirrorOracle& oracle,
               MirrorCounts& counts);

  /// Ends all transactions, and changes nothing for this long.
  void rest(Duration time);
  /// Changes nothing any more. The source stays down if `is_lost`, and else ends its transactions.
  void stop(bool is_lost);
  void write(std::size_t partition);
  void delete_records(std::size_t partition);

 private:
  void step();
  void compact(std::size_t partition);
  void diverge(std::size_t partition);
  void end_transactions();
  void note(MirrorEvent event) { ++counts_.at(static_cast<std::size_t>(event)); }
  SourcePartition& log(std::size_t partition) {
    return source_.partition(kMirroredTopic, partition);
  }
  Offset any_offset(std::size_t partition);

  Scheduler& scheduler_;
  Random random_;
  ScriptedSource& source_;
  MirrorOracle& oracle_;
  MirrorCounts& counts_;
  const bool is_compacted_;
  const bool may_diverge_;
  std::array<std::set<std::int64_t>, kMirroredPartitions> open_transactions_;
  MonotonicTime rest_end_;
  bool is_stopped_ = false;
};

}  // namespace millrace::sim
