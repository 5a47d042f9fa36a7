#include "broker/groups/share/share_assignor.h"
#include "broker/limits.h"
#include "broker/share/state_record.h"
#include "controller/metadata/group_settings.h"
#include "proto/kafka/messages/create_partitions.h"
#include "proto/kafka/messages/delete_share_group_offsets.h"
#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/share_group_describe.h"
#include "tests/unit/broker/share/share_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::seconds;

kafka::ShareGroupDescribeResponse::DescribedGroup describe_share(ShareFixture& f) {
  return f.broker
      .ask<kafka::ShareGroupDescribeResponse>(1, kafka::ShareGroupDescribeRequest{{kGroup}})
      .groups.at(0);
}

KafkaError delete_share_group(ShareFixture& f) {
  return f.broker.ask<kafka::DeleteGroupsResponse>(2, kafka::DeleteGroupsRequest{{kGroup}})
      .results.at(0)
      .error_code;
}

/// Returns the number of keys in __share_group_state whose last record is no tombstone.
std::size_t count_share_states(ShareFixture& f) {
  std::set<ShareStateKey> keys;
  const auto apply = [&](ByteView key, std::optional<ByteView> value) {
    const ShareStateRecord record = decode_share_state_record(key, value).value();
    keys.insert(record.key);
    if (!record.value) keys.erase(record.key);
  };
  for (const std::int32_t home : {0, 1}) {
    sim::FetchFrom from{.id = f.broker.topic(kShareStateTopic).id, .partition = home};
    for (auto fetched = sim::fetch(f.broker, from); !fetched.records->empty();
         fetched = sim::fetch(f.broker, from))
      from.offset = visit_records(*fetched.records, Offset(from.offset), apply)->end.value();
  }
  return keys.size();
}

TEST_CASE("share assignor: every member and every partition gets a nearly equal part") {
  ShareFixture f;
  const auto partitions = GENERATE(1, 3, 12);
  const TopicId topic = f.broker.create_topic("jobs", partitions);
  ShareGroup group;
  group.members["other"].profile.topics = {"missing", "orders"};
  for (int count = 1; count <= 14; ++count) {
    group.members[std::to_string(count)].profile.topics = {"jobs"};
    std::map<PartitionIndex, int> members_of;
    std::set<std::size_t> sizes;
    const auto all = assign_share_group(group, f.broker.image());
    for (int member = 1; member <= count; ++member) {
      const auto own =
          assign_share_member(group, std::to_string(member), f.broker.image()).at(topic);
      REQUIRE(all.at(std::to_string(member)).at(topic) == own);
      sizes.insert(own.size());
      for (const PartitionIndex index : std::set(own.begin(), own.end())) ++members_of[index];
    }
    REQUIRE(*sizes.rbegin() - *sizes.begin() <= 1);
    REQUIRE(std::ssize(members_of) == partitions);
    for (const auto& [index, members] : members_of)
      REQUIRE(members == (count + partitions - 1) / partitions);
  }
}

TEST_CASE("share group: members have partitions at once, survive a failover, and expire") {
  ShareFixture f;
  Worker a(f, "a");
  REQUIRE_FALSE(a.heartbeat().assignment);
  Worker b(f, "b");
  if (GENERATE(false, true)) f.fail_over();
  REQUIRE(a.heartbeat().assignment.value().topic_partitions.at(0).partitions.size() == 1);
  const auto described = describe_share(f);
  REQUIRE((described.group_state == "Stable" && described.members.size() == 2));
  const auto listed = f.broker.ask<kafka::ListGroupsResponse>(5, kafka::ListGroupsRequest());
  REQUIRE((listed.groups.at(0).group_type == "share" && listed.groups[0].protocol_type == "share"));
  f.broker.pass(seconds(30));
  a.heartbeat();
  f.broker.pass(seconds(20));
  REQUIRE(a.heartbeat().assignment.value().topic_partitions.at(0).partitions.size() == 2);
  f.fail_over();
  REQUIRE(b.heartbeat().error_code == KafkaError::kUnknownMemberId);
}

TEST_CASE("share group: a malformed heartbeat is refused with its reason") {
  using Request = kafka::ShareGroupHeartbeatRequest;
  ShareFixture f;
  const auto heartbeat = [&](const std::function<void(Request&)>& change) {
    Request request{kGroup, "a", 0, std::nullopt, {{"orders"}}};
    change(request);
    return f.broker.ask<kafka::ShareGroupHeartbeatResponse>(1, request);
  };
  const std::vector<std::pair<std::function<void(Request&)>, std::string>> cases{
      {[](auto& r) { r.member_epoch = -2; }, "below -1"},
      {[](auto& r) { r.member_id.clear(); }, "a member id has 1 to 36 bytes"},
      {[](auto& r) { r.rack_id = "\xff"; }, "the rack"},
      {[](auto& r) { r.subscribed_topic_names.reset(); }, "must send a subscription"},
      {[](auto& r) { r.subscribed_topic_names->emplace_back(250, 't'); }, "at most 249 bytes"},
      {[](auto& r) { r.subscribed_topic_names->resize(kShareSubscribedTopicsMax + 1, "t"); },
       "at most 1000 topics"}};
  for (const auto& [change, reason] : cases) {
    CAPTURE(reason);
    const auto response = heartbeat(change);
    REQUIRE(response.error_code == KafkaError::kInvalidRequest);
    REQUIRE(response.error_message->find(reason) != std::string::npos);
  }
  REQUIRE(heartbeat([](auto& r) {
            r.subscribed_topic_names->resize(kShareSubscribedTopicsMax, "t");
          }).error_code == KafkaError::kNone);
}

TEST_CASE("share group: its id is not that of a consumer group") {
  ShareFixture f;
  Worker a(f, "a");
  REQUIRE(f.commit(1) == KafkaError::kGroupIdNotFound);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
  Member consumer(f.broker);
  consumer.begin_join();
  REQUIRE((consumer.end_join() && consumer.joined.error_code == KafkaError::kGroupIdNotFound));
  a.poll();
  REQUIRE(delete_share_group(f) == KafkaError::kNonEmptyGroup);
  a.leave();
  REQUIRE(delete_share_group(f) == KafkaError::kNone);
  if (GENERATE(false, true)) f.fail_over();
  REQUIRE(describe_share(f).error_code == KafkaError::kGroupIdNotFound);
  REQUIRE(f.commit(1) == KafkaError::kNone);
  REQUIRE(a.heartbeat(0).error_code == KafkaError::kGroupIdNotFound);
  REQUIRE(f.reset(0) == KafkaError::kGroupIdNotFound);
}

TEST_CASE("share group: a reset or a deletion holds for the next member") {
  ShareFixture f;
  f.produce(10);
  REQUIRE(f.reset(8) == KafkaError::kNone);  // before the first member
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{8, 9, 1}});
  REQUIRE(a.acknowledge(8, 9) == KafkaError::kNone);
  REQUIRE(f.reset(3) == KafkaError::kNonEmptyGroup);
  a.leave();
  REQUIRE(f.reset(3) == KafkaError::kNone);
  REQUIRE(f.progress() == std::pair<std::int64_t, std::int64_t>{3, 7});
  Worker b(f, "b");
  REQUIRE(b.poll() == Delivered{{3, 9, 1}});
  b.leave();
  const kafka::DeleteShareGroupOffsetsRequest deletion{kGroup, {{"orders", {}}, {"none", {}}}, {}};
  const auto deleted = f.broker.ask<kafka::DeleteShareGroupOffsetsResponse>(0, deletion);
  REQUIRE(deleted.responses.at(0).error_code == KafkaError::kNone);
  REQUIRE(deleted.responses.at(1).error_code == KafkaError::kUnknownTopicOrPartition);
  Worker again(f, "a");
  REQUIRE(again.poll() == Delivered{{0, 9, 1}});
  again.leave();
  REQUIRE(f.reset(500) == KafkaError::kNone);  // beyond the log end
  Worker last(f, "c");
  REQUIRE(last.poll().empty());
  f.produce(1);
  REQUIRE(last.poll() == Delivered{{10, 10, 1}});
}

TEST_CASE("share group: a reset holds for a member that returns with the same id") {
  ShareFixture f;
  f.produce(2);
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{0, 1, 1}});
  REQUIRE(a.acknowledge(0, 1) == KafkaError::kNone);
  REQUIRE(a.heartbeat(-1).member_epoch == -1);
  REQUIRE(f.reset(1) == KafkaError::kNone);
  a.heartbeat(0);
  a.session_epoch = 0;
  REQUIRE(a.poll() == Delivered{{1, 1, 1}});
}

TEST_CASE("share group: it reads a partition that is added later from its beginning") {
  ShareFixture f;
  REQUIRE(f.set("share.auto.offset.reset", "latest") == KafkaError::kNone);
  Worker a(f, "a");
  a.poll();
  kafka::CreatePartitionsRequest grow;
  grow.topics = {{"orders", 3, std::nullopt, {}}};
  REQUIRE(f.broker.ask<kafka::CreatePartitionsResponse>(3, grow).results.at(0).error_code ==
          KafkaError::kNone);
  for (const std::int32_t partition : {1, 2}) {
    f.produce(5, partition);
    kafka::ShareFetchRequest request = a.fetch_request(500, 100);
    request.topics[0].partitions[0].partition_index = PartitionIndex(partition);
    const RequestId sent = a.send(request);
    f.broker.pass(std::chrono::milliseconds(150));
    REQUIRE(a.take(sent) == (partition == 1 ? Delivered() : Delivered{{0, 4, 1}}));
  }
}

TEST_CASE("share group: a consumer's offset is not taken for a share group's") {
  ShareFixture f;
  kafka::OffsetCommitRequest commit;
  commit.group_id = kGroup;
  commit.topics.emplace_back().name = "orders";
  auto& partition = commit.topics[0].partitions.emplace_back();
  partition.committed_offset = Offset(7);
  partition.committed_metadata = "share:1:0:2";
  const auto committed = f.broker.ask<kafka::OffsetCommitResponse>(8, commit);
  REQUIRE(committed.topics.at(0).partitions.at(0).error_code == KafkaError::kNone);
  REQUIRE(f.progress().first == -1);
}

TEST_CASE("share group: offsets never expire, and a home deletes the states of a reset") {
  ShareFixture f;
  f.produce(2);
  for (const std::int64_t start : {0, 1}) {
    REQUIRE(f.reset(start) == KafkaError::kNone);
    REQUIRE(f.progress().first == start);
  }
  REQUIRE(count_share_states(f) == 2);
  f.broker.pause(std::chrono::days(30));
  f.broker.pass(seconds(5));
  REQUIRE(count_share_states(f) == 1);
  REQUIRE(f.progress().first == 1);
}

TEST_CASE("share group: its settings are checked") {
  ShareFixture f;
  for (const auto& [name, value] : std::vector<std::pair<std::string, std::string>>{
           {"share.delivery.count.limit", "0"},
           {"share.partition.max.record.locks", "10001"},
           {"share.isolation.level", "serializable"},
           {"errors.deadletterqueue.topic.name", "dlq.a b"},
           {"share.auto.offset.reset", "none"},
           {"share.auto.offset.reset", "by_duration:"},
           {"share.auto.offset.reset", "by_duration:P"},
           {"share.auto.offset.reset", "by_duration:PT"},
           {"share.auto.offset.reset", "by_duration:PT-1H"},
           {"share.auto.offset.reset", "by_duration:P1H"},
           {"share.auto.offset.reset", "by_duration:PT1.2.3S"}})
    REQUIRE(f.set(name, value) == KafkaError::kInvalidConfig);
  REQUIRE(controller::parse_reset_duration("by_duration:P1DT2H3M4.5S") ==
          std::chrono::milliseconds(93'784'500));
}

TEST_CASE("share group: refused until share.version is raised") {
  sim::BrokerHarness broker({.older_version = 3});
  const auto response = broker.ask<kafka::ShareGroupHeartbeatResponse>(
      1, kafka::ShareGroupHeartbeatRequest{kGroup, "a", 0, std::nullopt, {{"orders"}}});
  REQUIRE(response.error_code == KafkaError::kUnsupportedVersion);
  REQUIRE(response.error_message->find("feature raise share.version") != std::string::npos);
}

}  // namespace
}  // namespace millrace::broker
