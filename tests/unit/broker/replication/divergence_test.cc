#include "broker/replication/divergence.h"

#include <vector>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using storage::EpochEntry;
using storage::LeaderEpochCache;

LeaderEpochCache epochs(const std::vector<std::pair<int, int>>& entries) {
  std::vector<EpochEntry> made;
  made.reserve(entries.size());
  for (const auto& [epoch, start] : entries) made.push_back({LeaderEpoch(epoch), Offset(start)});
  return LeaderEpochCache::from(std::move(made));
}

TEST_CASE("a leader compares a follower's log by epochs") {
  struct Row {
    const char* what;
    int log_start, log_end;  // of the leader, whose epochs are 1 from 0, 3 from 10, 5 from 20
    int follower_start, follower_end, follower_epoch;
    Attachment expected;
  };
  constexpr auto kStart = AttachOutcome::kStart;
  const std::vector<Row> rows{
      {"nothing yet", 0, 30, 0, 0, -1, {kStart, Offset(0)}},
      {"a prefix within the last epoch", 0, 30, 0, 25, 5, {kStart, Offset(25)}},
      {"a prefix that ends with an epoch", 0, 30, 0, 10, 1, {kStart, Offset(10)}},
      {"more of an old epoch",
       0,
       30,
       0,
       12,
       1,
       {AttachOutcome::kDiverged, Offset(10), LeaderEpoch(1)}},
      {"an epoch that wrote nothing here",
       0,
       30,
       0,
       15,
       2,
       {AttachOutcome::kDiverged, Offset(10), LeaderEpoch(1)}},
      {"more of the last epoch",
       0,
       30,
       0,
       31,
       5,
       {AttachOutcome::kDiverged, Offset(30), LeaderEpoch(5)}},
      {"ends before the leader's log start", 15, 30, 0, 12, 3, {AttachOutcome::kReset, Offset(15)}},
      {"ends where the leader's log starts", 15, 30, 0, 15, 3, {kStart, Offset(15)}},
      {"empty, from where the leader has records", 0, 30, 7, 7, -1, {kStart, Offset(7)}},
      {"empty, beyond the leader's end", 0, 30, 40, 40, -1, {AttachOutcome::kReset, Offset(0)}},
      {"an epoch that cannot be", 0, 30, 0, 25, 9, {AttachOutcome::kNotHere, kNoOffset}},
  };
  for (const Row& row : rows) {
    INFO(row.what);
    auto cache = epochs({{1, 0}, {3, 10}, {5, 20}});
    cache.truncate_from_start(Offset(row.log_start));
    const LogExtent follower{Offset(row.follower_start), Offset(row.follower_end),
                             LeaderEpoch(row.follower_epoch)};
    REQUIRE(compare_logs(cache, Offset(row.log_start), Offset(row.log_end), follower) ==
            row.expected);
  }
}

/// A log as the epochs of its records.
using Epochs = std::vector<int>;

LeaderEpochCache cache_of(const Epochs& log) {
  LeaderEpochCache cache;
  for (std::size_t i = 0; i < log.size(); ++i)
    cache.assign(LeaderEpoch(log[i]), Offset(static_cast<std::int64_t>(i)));
  return cache;
}

std::size_t common_prefix(const Epochs& a, const Epochs& b) {
  std::size_t same = 0;
  while (same < std::min(a.size(), b.size()) && a[same] == b[same]) ++same;
  return same;
}

TEST_CASE("truncation ends at the common prefix, in a few rounds") {
  Random random(5);
  for (int run = 0; run < 20'000; ++run) {
    // Both share a history, and continued in epochs of their own: no epoch has two leaders.
    Epochs leader;
    int epoch = 0;
    const auto grow = [&](Epochs& log, int parity) {
      for (auto left = random.below(4); left > 0; --left) {
        epoch += 1 + static_cast<int>(random.below(2));
        if (epoch % 2 != parity) ++epoch;
        log.insert(log.end(), random.below(4), epoch);
      }
    };
    grow(leader, 0);
    Epochs follower = leader;
    if (!follower.empty()) follower.resize(random.below(follower.size() + 1));
    grow(follower, 1);
    grow(leader, 0);
    leader.push_back(epoch + 1);  // the leader's own epoch is the newest
    const std::size_t same = common_prefix(leader, follower);
    for (int round = 0;; ++round) {
      REQUIRE(round < 12);
      const Offset end(static_cast<std::int64_t>(follower.size()));
      const LeaderEpoch last = follower.empty() ? kNoLeaderEpoch : LeaderEpoch(follower.back());
      const Attachment answer =
          compare_logs(cache_of(leader), Offset(0),
                       Offset(static_cast<std::int64_t>(leader.size())), {Offset(0), end, last});
      if (answer.outcome == AttachOutcome::kStart) break;
      REQUIRE(answer.outcome == AttachOutcome::kDiverged);
      const Offset cut = truncation_point(cache_of(follower), end, answer.epoch, answer.offset);
      REQUIRE(cut < end);
      follower.resize(static_cast<std::size_t>(cut.value()));
    }
    REQUIRE(follower.size() == same);
  }
}

}  // namespace
}  // namespace millrace::broker
