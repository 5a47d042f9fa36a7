#include "node/writer/checkpoint_pacer.h"

#include <optional>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

constexpr std::uint64_t kGp3Capacity = 125 << 20;
constexpr std::size_t kSlice = CheckpointPacer::kStepsPerSlice;

/// Returns the sizes of the slices. Pacing stops during the step with the index `stop_at`.
std::vector<std::size_t> run_steps(CheckpointPacer& pacer, std::size_t count,
                                   std::optional<std::size_t> stop_at = std::nullopt) {
  std::vector<int> runs(count);
  std::vector<Task> steps;
  steps.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    steps.emplace_back([&, i] {
      ++runs[i];
      if (i == stop_at) pacer.stop_pacing();
    });
  }
  std::vector<std::size_t> slices;
  pacer.run(std::move(steps), [&](std::vector<Task> slice) {
    slices.push_back(slice.size());
    storage::run_in_order(std::move(slice));
  });
  REQUIRE(runs == std::vector<int>(count, 1));
  return slices;
}

TEST_CASE("checkpoint pacer: 3,000 replicas take about ten seconds on gp3") {
  const Duration time = CheckpointPacer(kGp3Capacity).pause() * (6'000 / kSlice);  // two steps each
  REQUIRE(std::chrono::round<std::chrono::seconds>(time).count() == 9);
  REQUIRE(CheckpointPacer(1).pause() == CheckpointPacer::kPauseMax);
  REQUIRE(CheckpointPacer(UINT64_MAX).pause() == CheckpointPacer::kPauseMin);
  REQUIRE(CheckpointPacer(0).pause() == CheckpointPacer::kPauseMin);
}

TEST_CASE("checkpoint pacer: steps run in slices, with pauses between them") {
  CheckpointPacer pacer(kGp3Capacity);
  const auto begin = std::chrono::steady_clock::now();
  REQUIRE(run_steps(pacer, 2 * kSlice + 1) == std::vector<std::size_t>{kSlice, kSlice, 1});
  REQUIRE(std::chrono::steady_clock::now() - begin >= 2 * pacer.pause());
}

TEST_CASE("checkpoint pacer: the remaining steps run together once pacing stops") {
  CheckpointPacer pacer(kGp3Capacity);
  REQUIRE(run_steps(pacer, 10 * kSlice, 3) == std::vector<std::size_t>{kSlice, 9 * kSlice});
}

}  // namespace
}  // namespace millrace::node
