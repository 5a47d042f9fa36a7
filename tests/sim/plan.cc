#include "tests/sim/plan.h"

#include <numeric>

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;

struct Share {
  Trouble trouble;
  std::uint32_t percent;     // of the seeds have it ...
  std::uint32_t weight_max;  // ... so often at most, against the others
};
constexpr std::array kShares{
    Share{Trouble::kCrash, 70, 8},        Share{Trouble::kLeave, 40, 4},
    Share{Trouble::kAllLosePower, 40, 2}, Share{Trouble::kPause, 40, 8},
    Share{Trouble::kCut, 60, 8},          Share{Trouble::kMend, 100, 8},
    Share{Trouble::kBadNetwork, 60, 8},   Share{Trouble::kSlowDisk, 40, 8},
    Share{Trouble::kLostDisk, 40, 3},     Share{Trouble::kFailingWrite, 25, 4},
    Share{Trouble::kFailingSync, 25, 4},  Share{Trouble::kFullDisk, 30, 6},
    Share{Trouble::kFlippedBit, 50, 8},   Share{Trouble::kClockRate, 30, 8},
    Share{Trouble::kWallClock, 30, 4},    Share{Trouble::kTransfer, 30, 8},
    Share{Trouble::kFalseAlarm, 20, 4},   Share{Trouble::kFormattedAgain, 30, 4},
};
static_assert(kShares.size() == kTroubles);

}  // namespace

Plan Plan::draw(Random& random) {
  constexpr std::array kVoters{1, 2, 3, 3, 3, 3, 4, 5};
  constexpr std::array kSaves{milliseconds(1), milliseconds(2), milliseconds(20),
                              milliseconds(200)};
  Plan plan;
  plan.voters = kVoters[random.below(kVoters.size())];
  plan.observers = static_cast<int>(random.below(3));
  plan.membership = random.chance(50, 100);
  plan.snapshots = random.chance(60, 100);
  plan.mute_leaders = random.chance(20, 100);
  plan.save_max = kSaves[random.below(kSaves.size())];
  plan.trouble_interval = milliseconds(random.between(300, 4'000));
  plan.client_interval = milliseconds(random.between(5, 200));
  for (const auto& share : kShares) {
    if (!random.chance(share.percent, 100)) continue;
    plan.weights[static_cast<std::size_t>(share.trouble)] =
        static_cast<std::uint32_t>(random.between(1, share.weight_max));
  }
  plan.has_node_timeouts = Random(random).fork().chance(1, 3);
  return plan;
}

std::optional<Trouble> Plan::next(Random& random) const {
  const auto sum = std::accumulate(weights.begin(), weights.end(), std::uint64_t{0});
  if (sum == 0) return std::nullopt;
  auto drawn = random.below(sum);
  std::size_t i = 0;
  for (; drawn >= weights[i]; ++i) drawn -= weights[i];
  return static_cast<Trouble>(i);
}

}  // namespace millrace::sim
