#include "broker/groups/consumer/assignors.h"

#include <algorithm>
#include <set>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// Random topics, subscriptions and earlier targets.
struct Drawn {
  Drawn(std::uint64_t seed, std::size_t subscriptions) {
    Random random(seed);
    for (std::uint64_t i = random.below(5); i > 0; --i)
      input.partition_counts[TopicId(Uuid::random(random))] =
          static_cast<std::int32_t>(random.between(1, 12));
    input.subscriptions.resize(subscriptions);
    previous.resize(1 + random.below(9));
    for (const auto& [topic, count] : input.partition_counts) {
      for (auto& topics : input.subscriptions) {
        if (subscriptions == 1 || random.chance(1, 2)) topics.push_back(topic);
      }
      // Includes one partition that does not exist, and leaves some unassigned.
      for (std::int32_t i = 0; i <= count; ++i) {
        if (random.chance(3, 4))
          previous[random.below(1 + random.below(previous.size()))].push_back(
              {topic, PartitionIndex(i)});
      }
    }
    for (const PartitionSet& each : previous)
      input.members.push_back({random.below(subscriptions), &each});
  }

  [[nodiscard]] bool subscribes(std::size_t member, const TopicId& topic) const {
    return std::ranges::count(input.subscriptions[input.members[member].subscription], topic) > 0;
  }
  [[nodiscard]] bool exists(const TopicPartitionId& id) const {
    return id.partition.value() < input.partition_counts.at(id.topic_id);
  }

  void require_complete(const TargetAssignment& targets) const {
    std::multiset<TopicPartitionId> given;
    std::set<TopicPartitionId> wanted;
    for (std::size_t member = 0; member < targets.size(); ++member) {
      REQUIRE(std::is_sorted(targets[member].begin(), targets[member].end()));
      for (const auto& id : targets[member]) REQUIRE(subscribes(member, id.topic_id));
      given.insert(targets[member].begin(), targets[member].end());
      for (const auto& [topic, count] : input.partition_counts) {
        for (std::int32_t i = 0; i < count && subscribes(member, topic); ++i)
          wanted.insert({topic, PartitionIndex(i)});
      }
    }
    REQUIRE(std::ranges::equal(given, wanted));
  }

  std::vector<PartitionSet> previous;
  AssignorInput input;
};

TEST_CASE("uniform: equal subscriptions get equal shares with the fewest moves") {
  for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
    INFO(seed);
    const Drawn drawn(seed, 1);
    const TargetAssignment targets = assign_uniform(drawn.input);
    drawn.require_complete(targets);
    std::size_t total = 0;
    for (const auto& target : targets) total += target.size();
    const std::size_t share = total / targets.size();
    std::size_t kept = 0;
    std::size_t keepable = 0;
    std::size_t above_share = 0;
    for (std::size_t member = 0; member < targets.size(); ++member) {
      REQUIRE(targets[member].size() - share <= 1);
      std::size_t had = 0;
      for (const auto& id : drawn.previous[member]) {
        had += drawn.exists(id) ? 1 : 0;
        kept += std::ranges::binary_search(targets[member], id) ? 1 : 0;
      }
      keepable += std::min(had, share);
      above_share += had > share ? 1 : 0;
    }
    REQUIRE(kept == keepable + std::min(above_share, total % targets.size()));
  }
}

TEST_CASE("uniform: with different subscriptions no single move improves the balance") {
  for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
    INFO(seed);
    Drawn drawn(seed, 3);
    const TargetAssignment targets = assign_uniform(drawn.input);
    drawn.require_complete(targets);
    for (const PartitionSet& giver : targets) {
      for (std::size_t taker = 0; taker < targets.size(); ++taker) {
        if (giver.size() <= targets[taker].size() + 1) continue;
        REQUIRE(std::ranges::none_of(
            giver, [&](const auto& id) { return drawn.subscribes(taker, id.topic_id); }));
      }
    }
    std::ranges::copy(targets, drawn.previous.begin());
    REQUIRE(assign_uniform(drawn.input) == targets);
  }
}

TEST_CASE("range: subscribers get consecutive partitions of each topic, the first ones more") {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    INFO(seed);
    const Drawn drawn(seed, 2);
    const TargetAssignment targets = assign_range(drawn.input);
    drawn.require_complete(targets);
    for (const auto& [topic, count] : drawn.input.partition_counts) {
      std::int32_t next = 0;
      std::vector<int> shares;
      for (std::size_t member = 0; member < targets.size(); ++member) {
        if (!drawn.subscribes(member, topic)) continue;
        shares.push_back(0);
        for (const auto& id : targets[member]) {
          if (id.topic_id != topic) continue;
          REQUIRE(id.partition.value() == next++);
          ++shares.back();
        }
      }
      REQUIRE(std::is_sorted(shares.rbegin(), shares.rend()));
      if (!shares.empty()) REQUIRE(shares.front() - shares.back() <= 1);
    }
  }
}

}  // namespace
}  // namespace millrace::broker
