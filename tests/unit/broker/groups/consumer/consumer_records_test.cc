#include "broker/groups/consumer/consumer_records.h"

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

struct Example {
  Example() {
    Random random(1);
    const TopicId topic(Uuid::random(random));
    target = {{topic, PartitionIndex(0)}, {topic, PartitionIndex(7)}};
    assignment = {MemberEpoch(6),
                  MemberEpoch(4),
                  MemberAssignment::State::kUnrevoked,
                  {{target[0], MemberEpoch(2)}, {target[1], MemberEpoch(6)}},
                  {{{topic, PartitionIndex(1)}, MemberEpoch(3)}}};
    written.add_epochs(&epochs);
    written.add_profile("m", &profile);
    written.add_target("m", &target);
    written.add_assignment("m", &assignment);
    written.add_matches("a.*", &matches);
  }

  GroupEpochs epochs{GroupEpoch(8), GroupEpoch(7), -5, TimestampMs(1'000)};
  MemberProfile profile{"instance",
                        "rack",
                        "client",
                        "host",
                        {{"a", "b"}, "a.*"},
                        300,
                        "range",
                        ClassicProfile{45, {{"sticky", SharedBytes::copy_of(as_bytes("bytes"))}}}};
  PartitionSet target;
  MemberAssignment assignment;
  PatternMatches matches{{"a", "ab"}, Offset(12), TimestampMs(2'000)};
  ConsumerRecords written{"g"};
};

TEST_CASE("consumer records: every kind is read as it was written, and deleted by its key") {
  const Example example;
  StoredConsumerGroups groups;
  for (const auto& record : example.written.records)
    REQUIRE(replay_consumer_record(record.key.view(), record.value->view(), groups));
  const StoredConsumerGroup& group = groups.at("g");
  REQUIRE(group.exists);
  REQUIRE(group.epochs == example.epochs);
  REQUIRE(group.profiles.at("m") == example.profile);
  REQUIRE(group.targets.at("m") == example.target);
  REQUIRE(group.assignments.at("m") == example.assignment);
  REQUIRE(group.patterns.at("a.*") == example.matches);
  for (const auto& record : example.written.records)
    REQUIRE(replay_consumer_record(record.key.view(), std::nullopt, groups));
  REQUIRE_FALSE(group.exists);
  REQUIRE(group.profiles.size() + group.targets.size() + group.assignments.size() +
              group.patterns.size() ==
          0);
}

TEST_CASE("consumer records: a truncated key or value changes nothing") {
  const Example example;
  StoredConsumerGroups groups;
  for (const auto& record : example.written.records) {
    for (std::size_t size = 2; size < record.key.size(); ++size)
      REQUIRE_FALSE(
          replay_consumer_record(record.key.view().first(size), record.value->view(), groups));
    // The last byte may be a count of tagged fields that nothing needs.
    for (std::size_t size = 0; size + 1 < record.value->size(); ++size)
      REQUIRE_FALSE(
          replay_consumer_record(record.key.view(), record.value->view().first(size), groups));
  }
  REQUIRE(groups.empty());
}

}  // namespace
}  // namespace millrace::broker
