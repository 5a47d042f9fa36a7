#include "broker/groups/offset_expiry.h"

#include "proto/kafka/messages/delete_records.h"
#include "proto/kafka/messages/delete_topics.h"
#include "tests/unit/broker/groups/group_fixture.h"

/// Unused offsets expire, and no others, whatever happens meanwhile.
namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::minutes;
using std::chrono::seconds;

const std::map<std::string, std::string> kQuickly{{"offsets.retention.minutes", "1"},
                                                  {"offsets.retention.check.interval.ms", "60000"}};

/// With five records in the partition that commit() is about.
struct Expiring : Fixture {
  explicit Expiring(std::map<std::string, std::string> settings = kQuickly, std::size_t shards = 2)
      : Fixture(shards, std::move(settings)) {
    for (int i = 0; i < 5; ++i)
      sim::produce(broker, {.id = broker.topic("orders").id, .partition = 1});
  }
  void pass_minutes(int count) {
    for (int i = 0; i < count; ++i) broker.pass(minutes(1));
  }
};

/// Seconds from a commit until the offset expires.
int seconds_until_forgotten() {
  Expiring f;
  REQUIRE(f.commit(5) == KafkaError::kNone);
  for (int second = 0; second < 300; ++second) {
    if (f.committed() == kNoOffset) return second;
    f.broker.pass(seconds(1));
  }
  return -1;
}

TEST_CASE("an offset that is committed while its expiry is being stored stays") {
  const int end = seconds_until_forgotten();
  REQUIRE(end > 1);
  Expiring f;
  REQUIRE(f.commit(5) == KafkaError::kNone);
  for (int i = 1; i < end; ++i) {
    f.broker.pass(seconds(1));
    f.committed();
  }
  REQUIRE(f.committed() == Offset(5));
  f.broker.rounds_run = false;
  const RequestId waiting = f.send_commit(5);
  f.broker.pass(seconds(1));
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(f.answer_to_commit(waiting) == KafkaError::kNone);
  REQUIRE(f.committed() == Offset(5));
}

TEST_CASE(
    "an offset with unread records expires at the maximum age, unless retention waits for its "
    "group") {
  auto settings = kQuickly;
  settings["millrace.offsets.retention.max.ms"] = "150000";
  Expiring f(settings, 1);
  const bool is_exempt = GENERATE(false, true);
  if (is_exempt) f.broker.create_topic("other", 1, {{"millrace.retention.groups", kGroup}});
  REQUIRE(f.commit(2) == KafkaError::kNone);
  f.pass_minutes(2);
  REQUIRE(f.committed() == Offset(2));
  f.pass_minutes(2);
  REQUIRE(f.committed() == (is_exempt ? Offset(2) : kNoOffset));
}

TEST_CASE("an offset stays while its group can still read records from there") {
  Expiring f;
  REQUIRE(f.commit(2) == KafkaError::kNone);
  f.pass_minutes(5);
  REQUIRE(f.committed() == Offset(2));
  const auto delete_records = [&](std::int64_t below) {
    kafka::DeleteRecordsRequest request;
    request.timeout_ms = 1'000;
    request.topics = {{"orders", {{PartitionIndex(1), Offset(below), {}}}, {}}};
    const auto response = f.broker.ask<kafka::DeleteRecordsResponse>(2, request);
    REQUIRE(response.topics.at(0).partitions.at(0).error_code == KafkaError::kNone);
  };
  delete_records(2);
  f.pass_minutes(5);
  REQUIRE(f.committed() == Offset(2));
  // Record 2 is deleted, so the group would start from auto.offset.reset, whether or not other
  // records follow.
  delete_records(GENERATE(3, 5));
  f.pass_minutes(5);
  REQUIRE(f.committed() == kNoOffset);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("offsets of topics that an active group has unsubscribed from expire") {
  struct Case {
    const char* protocol_type;
    SharedBytes subscription;
    std::int64_t offset;
    bool stays;
  };
  const Case one = GENERATE(Case{"consumer", subscription_to("others"), 5, false},
                            Case{"consumer", subscription_to("others"), 4, true},  // one to read
                            Case{"consumer", subscription_to("orders"), 5, true},
                            Case{"consumer", bytes("unreadable"), 5, true},
                            Case{"connect", subscription_to("others"), 5, true});
  Expiring f;
  Member member(f.broker);
  member.protocol_type = one.protocol_type;
  member.subscription = one.subscription;
  enter(f, member);
  REQUIRE(f.commit(one.offset, member.joined.generation_id, member.id) == KafkaError::kNone);
  for (int i = 0; i < 4 * 12; ++i) {
    f.broker.pass(seconds(5));
    REQUIRE(member.heartbeat() == KafkaError::kNone);
  }
  REQUIRE(f.committed() == (one.stays ? Offset(one.offset) : kNoOffset));
}

TEST_CASE("a commit may ask for a retention time of its own") {
  Expiring f;
  const auto commit = [&](const std::string& group, std::int64_t retention_ms) {
    kafka::OffsetCommitRequest request;
    request.group_id = group;
    request.retention_time_ms = retention_ms;
    request.topics = {{"orders", {}, {{PartitionIndex(1), Offset(5), kNoLeaderEpoch, "", {}}}, {}}};
    const auto response = f.broker.ask<kafka::OffsetCommitResponse>(4, request);
    REQUIRE(response.topics.at(0).partitions.at(0).error_code == KafkaError::kNone);
  };
  const auto committed = [&](const std::string& group) {
    kafka::OffsetFetchRequest request;
    request.group_id = group;
    request.topics = {{"orders", {PartitionIndex(1)}, {}}};
    return f.broker.ask<kafka::OffsetFetchResponse>(5, request)
        .topics.at(0)
        .partitions.at(0)
        .committed_offset;
  };
  commit("default", -1);
  commit("ten minutes", 600'000);
  commit("for ever", INT64_MAX);
  f.pass_minutes(4);
  REQUIRE(committed("default") == kNoOffset);
  if (GENERATE(false, true)) {
    f.broker.restart(true);
    f.broker.settle();
  }
  f.pass_minutes(4);
  REQUIRE(committed("ten minutes") == Offset(5));
  f.pass_minutes(5);
  REQUIRE(committed("ten minutes") == kNoOffset);
  REQUIRE(committed("for ever") == Offset(5));
}

TEST_CASE("the largest retention time means never") {
  auto settings = kQuickly;
  settings["offsets.retention.minutes"] = "2147483647";
  Expiring f(settings);
  REQUIRE(f.commit(5) == KafkaError::kNone);
  f.pass_minutes(5);
  REQUIRE(f.committed() == Offset(5));
}

TEST_CASE("a group outlives its last offset until the next check") {
  Expiring f;
  REQUIRE(f.commit(5) == KafkaError::kNone);
  REQUIRE(f.delete_offset("orders") == KafkaError::kNone);
  REQUIRE(f.committed() == kNoOffset);
  f.broker.pass(seconds(5));
  REQUIRE(f.describe().group_state == "Empty");
  f.pass_minutes(2);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("groups are deleted when they have neither members nor offsets") {
  Expiring f;
  Member member(f.broker);
  enter(f, member);
  SECTION("without a commit") {}
  SECTION("with offsets of several partitions") {
    kafka::OffsetCommitRequest request;
    request.group_id = kGroup;
    request.generation_id_or_member_epoch = member.joined.generation_id;
    request.member_id = member.id;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    topic.partitions = {{PartitionIndex(0), Offset(0), kNoLeaderEpoch, "", {}},
                        {PartitionIndex(1), Offset(5), kNoLeaderEpoch, "", {}}};
    f.broker.ask<kafka::OffsetCommitResponse>(kCommitVersion, request);
    REQUIRE(f.committed() == Offset(5));
  }
  REQUIRE(member.leave() == KafkaError::kNone);
  f.pass_minutes(10);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
  f.broker.restart(false);
  f.broker.settle();
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("offsets that have to stay do not keep others from expiring") {
  auto settings = kQuickly;
  settings["offsets.topic.num.partitions"] = "1";
  Expiring f(settings, 1);
  REQUIRE(f.commit(5) == KafkaError::kNone);
  kafka::OffsetCommitRequest request;
  request.topics = {{"orders", {}, {{PartitionIndex(1), Offset(1), kNoLeaderEpoch, "", {}}}, {}}};
  for (std::size_t i = 0; i < kOldOffsetsMax; ++i) {
    request.group_id = "a" + std::to_string(i);  // before the other one
    f.broker.ask<kafka::OffsetCommitResponse>(kCommitVersion, request);
  }
  f.pass_minutes(5);
  REQUIRE(f.committed() == kNoOffset);
}

TEST_CASE("offsets of a deleted topic are deleted, even if that could not be stored at first") {
  Expiring f;
  REQUIRE(f.commit(5) == KafkaError::kNone);
  f.broker.rounds_run = false;
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"orders"};
  request.timeout_ms = 1'000;
  f.broker.send(f.broker.connect(), 3, request);
  f.broker.settle();
  const bool is_made_before = GENERATE(false, true);  // recreated before the coordinator is back
  if (is_made_before) f.broker.create_topic("orders", 2);
  f.broker.restart(true);
  f.broker.rounds_run = true;
  f.broker.settle();
  f.broker.pass(seconds(1));
  if (!is_made_before) f.broker.create_topic("orders", 2);
  f.broker.pass(seconds(5));
  REQUIRE(f.committed() == kNoOffset);
}

TEST_CASE("a commit that was being stored when its topic was deleted is not that of the next one") {
  const std::map<std::string, std::string> settings{
      {"offsets.retention.check.interval.ms", "60000"}};
  Expiring f(settings);
  f.broker.rounds_run = false;
  f.send_commit(5);
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"orders"};
  request.timeout_ms = 1'000;
  f.broker.send(f.broker.connect(), 3, request);
  f.broker.settle();
  f.broker.create_topic("orders", 2);
  f.broker.rounds_run = true;
  f.broker.settle();
  f.pass_minutes(3);
  REQUIRE(f.committed() == kNoOffset);
  REQUIRE(f.commit(3) == KafkaError::kNone);
  f.pass_minutes(3);
  REQUIRE(f.committed() == Offset(3));
}

TEST_CASE("a deleted group stays deleted, also with a commit in flight") {
  Fixture f;
  REQUIRE(f.commit(4) == KafkaError::kNone);
  f.broker.rounds_run = false;
  kafka::OffsetCommitRequest commit;
  commit.group_id = kGroup;
  commit.topics = {{"orders", {}, {{PartitionIndex(0), Offset(7), kNoLeaderEpoch, "", {}}}, {}}};
  f.broker.send(f.broker.connect(), kCommitVersion, commit);
  f.broker.settle();
  kafka::DeleteGroupsRequest request;
  request.groups_names = {kGroup};
  const RequestId waiting = f.broker.send(f.broker.connect(), 2, request);
  f.broker.settle();
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(f.broker.response_to<kafka::DeleteGroupsResponse>(waiting, 2).results.at(0).error_code ==
          KafkaError::kNone);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
  if (GENERATE(false, true)) f.broker.pass(seconds(3));  // the store has it, or the log alone
  f.broker.restart(false);
  f.broker.settle();
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("a store of groups that has more than the log is not trusted") {
  Fixture f(1, {{"millrace.durability", "memory"}});
  for (int i = 10; i < 13; ++i) REQUIRE(f.commit(i) == KafkaError::kNone);
  f.broker.pass(seconds(3));
  f.broker.restart(true);
  f.broker.settle();
  const Offset told = f.committed();
  f.broker.pass(seconds(3));
  f.broker.restart(false);
  f.broker.settle();
  REQUIRE(f.committed() == told);
}

}  // namespace
}  // namespace millrace::broker
