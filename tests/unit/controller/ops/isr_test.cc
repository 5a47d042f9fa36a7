#include <functional>

#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

BrokerEpoch epoch(const ThreeBrokers& f, std::int32_t number) {
  const auto* known = f.controller.committed()->broker(NodeId(number));
  return known == nullptr ? BrokerEpoch(0) : known->epoch;
}

/// The ISR change that the leader would request for these members, with the current epochs.
IsrChange change(const ThreeBrokers& f, std::int32_t index,
                 const std::vector<std::int32_t>& members) {
  const auto& state = f.state(index);
  IsrChange change{partition(index), state.leader_epoch, state.partition_epoch, {}};
  for (const auto number : members) change.isr.push_back({NodeId(number), epoch(f, number)});
  return change;
}

AlterPartitions from(const ThreeBrokers& f, std::int32_t number, std::vector<IsrChange> changes) {
  return {NodeId(number), epoch(f, number), std::move(changes)};
}

}  // namespace

TEST_CASE("a leader alters its ISRs, all in one transaction") {
  ThreeBrokers f({}, 6, 2);
  const auto result = f.run(from(f, 1, {change(f, 0, {2, 1}), change(f, 3, {1})}));
  REQUIRE(!result.error);
  REQUIRE((result.isr_outcomes == std::vector<IsrOutcome>(2)));
  REQUIRE(f.entries == 1);
  REQUIRE(result.metadata_end == f.controller.committed()->end_offset());
  REQUIRE(f.state(0).isr == nodes({1, 2}));  // in the order of the assignment
  REQUIRE(f.state(0).elr.empty());
  REQUIRE(f.state(0).partition_epoch == PartitionEpoch(1));
  REQUIRE(f.state(0).leader_epoch == LeaderEpoch(0));
  REQUIRE(f.state(3).isr == nodes({1}));
  REQUIRE(f.state(3).elr == nodes({2, 3}));
  REQUIRE(!f.run(from(f, 1, {change(f, 3, {1, 3})})).isr_outcomes[0].error);
  REQUIRE(f.state(3).elr.empty());
}

TEST_CASE("invalid ISR changes are rejected") {
  struct Row {
    const char* what;
    std::function<void(ThreeBrokers&, IsrChange&)> alter;
    std::optional<ErrorCode> code;
  };
  const Row rows[] = {
      {"as it is", [](auto&, auto&) {}, std::nullopt},
      {"an old leader epoch",
       [](auto&, auto& c) { c.leader_epoch = LeaderEpoch(c.leader_epoch.value() - 1); },
       ErrorCode::kFencedLeaderEpoch},
      {"a newer leader epoch",
       [](auto&, auto& c) { c.leader_epoch = LeaderEpoch(c.leader_epoch.value() + 1); },
       ErrorCode::kNotController},
      {"an old partition epoch",
       [](auto&, auto& c) { c.partition_epoch = PartitionEpoch(c.partition_epoch.value() - 1); },
       ErrorCode::kInvalidUpdateVersion},
      {"a newer partition epoch",
       [](auto&, auto& c) { c.partition_epoch = PartitionEpoch(c.partition_epoch.value() + 1); },
       ErrorCode::kNotController},
      {"another leads", [](auto& f, auto& c) { c = change(f, 1, {1, 2, 3}); },
       ErrorCode::kFencedLeaderEpoch},
      {"no such partition", [](auto&, auto& c) { c.id = partition(77); },
       ErrorCode::kUnknownTopicOrPartition},
      {"no such topic", [](auto&, auto& c) { c.id.topic_id = TopicId(Uuid({8})); },
       ErrorCode::kUnknownTopicId},
      {"a member from before a restart",
       [](auto&, auto& c) { c.isr[2].epoch = BrokerEpoch(c.isr[2].epoch.value() - 1); },
       ErrorCode::kIneligibleReplica},
      {"no replica", [](auto&, auto& c) { c.isr[2].id = NodeId(4); },
       ErrorCode::kIneligibleReplica},
      {"a fenced one", [](auto& f, auto&) { f.pass(kSession, {1, 2}); },
       ErrorCode::kIneligibleReplica},
      {"a member twice", [](auto&, auto& c) { c.isr[2] = c.isr[1]; }, ErrorCode::kInvalidRequest},
      {"not itself", [](auto&, auto& c) { c.isr.erase(c.isr.begin()); },
       ErrorCode::kInvalidRequest},
      {"nobody", [](auto&, auto& c) { c.isr.clear(); }, ErrorCode::kInvalidRequest},
  };
  for (const auto& row : rows) {
    INFO(row.what);
    ThreeBrokers f;
    // Both epochs are above 0, and 3 is not in sync.
    f.pass(kSession, {2, 3});
    f.restart(1, 1);
    REQUIRE(!f.run(from(f, 2, {change(f, 0, {2, 1, 3})})).isr_outcomes[0].error);
    f.run(ReportBrokerDeath{NodeId(2), broker(2).incarnation});
    f.restart(2, 1);
    REQUIRE(!f.run(from(f, 1, {change(f, 0, {1})})).isr_outcomes[0].error);
    auto asked = change(f, 0, {1, 2, 3});
    row.alter(f, asked);
    const auto before = *f.controller.committed()->partition(partition(0));
    const auto result = f.run(from(f, 1, {asked}));
    REQUIRE(!result.error);
    const auto& error = result.isr_outcomes.at(0).error;
    REQUIRE(((error ? std::optional(error->code) : std::nullopt) == row.code));
    REQUIRE((f.state(0) == before) == row.code.has_value());
  }
}

TEST_CASE("one bad change does not keep the others from being made") {
  ThreeBrokers f({}, 6);
  const auto good = change(f, 3, {1, 3});
  const auto result = f.run(from(f, 1, {change(f, 1, {1}), good, good}));
  REQUIRE(result.isr_outcomes[0].error->code == ErrorCode::kFencedLeaderEpoch);
  REQUIRE(!result.isr_outcomes[1].error);
  REQUIRE(result.isr_outcomes[2].error->code == ErrorCode::kInvalidRequest);
  REQUIRE(f.state(3).isr == nodes({1, 3}));
}

TEST_CASE("a stale or unknown broker cannot alter an ISR") {
  ThreeBrokers f;
  auto old = from(f, 1, {change(f, 0, {1})});
  f.restart(1, 1);
  require_refused(f.run(old), ErrorCode::kStaleBrokerEpoch, "broker 1 has registered again");
  old.broker = NodeId(9);
  require_refused(f.run(old), ErrorCode::kStaleBrokerEpoch, "broker 9");
}

TEST_CASE("an ISR is altered from version 2 on") {
  Controller controller(MetadataImage::empty(), Settings(), Random(1));
  controller.become_active({});
  const auto output = controller.step(1, {AlterPartitions{}}, {});
  require_refused(*output.replies.at(0).result, ErrorCode::kUnsupportedVersion,
                  "need millrace.version 2, the cluster is at 1");
}

}  // namespace millrace::controller
