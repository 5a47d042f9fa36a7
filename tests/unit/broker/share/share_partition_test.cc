#include "broker/coordination/log_records.h"
#include "broker/limits.h"
#include "broker/share/state_record.h"
#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/share/share_fixture.h"
#include "tests/unit/broker/transactions/transactor.h"

namespace millrace::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Progress = std::pair<std::int64_t, std::int64_t>;

TEST_CASE("share-partition: members get different records, and released ones again") {
  ShareFixture f;
  for (int i = 0; i < 3; ++i) f.produce(10);
  Worker a(f, "a", 0);
  Worker b(f, "b");
  REQUIRE(a.poll(5) == Delivered{{0, 9, 1}});
  REQUIRE(a.fetched.acquisition_lock_timeout_ms == 30'000);
  REQUIRE(b.poll(3, true) == Delivered{{10, 12, 1}});
  REQUIRE(sim::batches_in(b.fetched.responses[0].partitions[0].records).size() == 1);
  REQUIRE(b.acknowledge(0, 0) == KafkaError::kInvalidRecordState);
  REQUIRE(b.acknowledge(10, 13) == KafkaError::kInvalidRequest);
  REQUIRE(a.acknowledge(0, 3) == kOk);
  REQUIRE(a.acknowledge(4, 5, AcknowledgeType::kReject) == kOk);
  REQUIRE(a.acknowledge(6, 9, AcknowledgeType::kRelease) == kOk);
  REQUIRE(f.progress() == Progress{6, 24});
  REQUIRE(b.poll() == Delivered{{6, 9, 2}, {13, 29, 1}});
  REQUIRE(b.acknowledge(6, 29) == kOk);
  REQUIRE(f.progress() == Progress{30, 0});
}

TEST_CASE("share-partition: a leader without a lease neither delivers nor confirms records") {
  ShareFixture f;
  f.produce(10);
  Worker a(f, "a");
  REQUIRE(a.poll(5, true) == Delivered{{0, 4, 1}});
  const TopicPartitionId id{f.topic, PartitionIndex(0)};
  controller::BrokerRecord follower;
  follower.id = NodeId(2);
  controller::Partition state = *f.broker.image().partition(id);
  state.replicas = state.isr = {sim::BrokerHarness::kNode, follower.id};
  state.directories.push_back(follower.directory);
  f.broker.commit({follower, controller::PartitionRecord{id, state}});
  f.broker.settle();
  Shard& shard = f.broker.shard(shard_of(id, 2).value());

  shard.on_message(f.broker.now(), {Lease{f.broker.now().mono}});
  REQUIRE(a.acknowledge(0, 4) == KafkaError::kNotLeaderOrFollower);
  const auto fetched = a.ask<kafka::ShareFetchResponse>(a.fetch_request());
  REQUIRE(fetched.responses.at(0).partitions.at(0).error_code == KafkaError::kNotLeaderOrFollower);
  shard.on_message(f.broker.now(), {Lease()});
  REQUIRE(a.acknowledge(0, 4) == kOk);
}

TEST_CASE("share-partition: a new leader delivers what was not accepted, and keeps the counts") {
  ShareFixture f;
  for (int i = 0; i < 3; ++i) f.produce(10);
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{0, 29, 1}});
  REQUIRE(a.acknowledge(10, 19) == kOk);
  REQUIRE(a.acknowledge(20, 24, AcknowledgeType::kRelease) == kOk);
  f.fail_over();
  REQUIRE(f.progress() == Progress{0, 20});
  a.reconnect();
  REQUIRE(a.heartbeat().assignment.has_value());
  REQUIRE(a.poll() == Delivered{{0, 9, 1}, {20, 24, 2}, {25, 29, 1}});
}

TEST_CASE("share-partition: a state that cannot be decoded serves nothing until a reset") {
  ShareFixture f(
      ShareFixture::SettingValues{{"share.coordinator.state.topic.num.partitions", "1"}});
  f.produce(2);
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{0, 1, 1}});
  REQUIRE(a.acknowledge(0, 0) == kOk);
  kafka::BatchBuilder builder;
  const auto add_damaged = [&](ByteView key, std::optional<ByteView> value) {
    ShareStateRecord record = decode_share_state_record(key, value).value();
    record.value->snapshot = SharedBytes::copy_of(as_bytes("not a snapshot"));
    builder.add(f.broker.now().wall, key, encode(record).value->view());
  };
  const auto stored = sim::fetch(f.broker, {.id = f.broker.topic(kShareStateTopic).id});
  REQUIRE(visit_records(*stored.records, Offset(0), add_damaged));
  f.append_to_home(builder.build());
  f.fail_over();
  a.reconnect();
  REQUIRE(a.poll().empty());
  REQUIRE(f.broker.warnings.back().reason.find("version") != std::string::npos);
  a.leave();
  // The harness repeats its random numbers after a restart, so the first reset keeps the state id.
  for (int i = 0; i < 2; ++i) REQUIRE(f.reset(1) == kOk);
  Worker b(f, "b");
  REQUIRE(b.poll() == Delivered{{1, 1, 1}});
}

TEST_CASE("share-partition: records return when their lock or their session ends") {
  ShareFixture f;
  REQUIRE(f.set("share.record.lock.duration.ms", "2000") == kOk);
  REQUIRE(f.set("share.delivery.count.limit", "2") == kOk);
  f.produce(2);
  Worker a(f, "a");
  Worker b(f, "b");
  REQUIRE(a.poll() == Delivered{{0, 1, 1}});
  const RequestId waiting = b.send(b.fetch_request(500, 60'000));
  f.broker.pass(milliseconds(1'500));
  REQUIRE(a.acknowledge(0, 0, AcknowledgeType::kRenew) == kOk);
  f.broker.pass(milliseconds(600));
  REQUIRE(b.take(waiting) == Delivered{{1, 1, 2}});
  REQUIRE(a.acknowledge(1, 1) == KafkaError::kInvalidRecordState);
  REQUIRE(b.acknowledge(1, 1) == kOk);
  if (GENERATE(false, true)) {
    a.crash();
  } else {
    a.leave();
  }
  REQUIRE(b.poll() == Delivered{{0, 0, 2}});
  REQUIRE(f.set("share.renew.acknowledge.enable", "false") == kOk);
  REQUIRE(b.acknowledge(0, 0, AcknowledgeType::kRenew) == KafkaError::kInvalidRecordState);
  f.broker.pass(seconds(3));  // the member never acknowledges
  REQUIRE(f.progress() == Progress{2, 0});
}

TEST_CASE("share-partition: new records wake as many waiting fetches as they need") {
  ShareFixture f;
  std::vector<Worker> workers;
  std::vector<RequestId> waiting;
  for (std::size_t i = 0; i < 4; ++i) {
    kafka::ShareFetchRequest request =
        workers.emplace_back(f, std::to_string(i), i % 2).fetch_request(1, 60'000);
    request.share_acquire_mode = 1;
    waiting.push_back(workers.back().send(request));
  }
  workers[0].crash();
  f.produce(2);
  REQUIRE(workers[1].take(waiting[1]) == Delivered{{0, 0, 1}});
  REQUIRE(workers[2].take(waiting[2]) == Delivered{{1, 1, 1}});
  REQUIRE_FALSE(workers[3].take(waiting[3]));
}

TEST_CASE("share-partition: an acknowledgement waits for the home, also when it is repeated") {
  ShareFixture f;
  f.produce(1);
  f.produce(1);
  Worker a(f, "a");
  REQUIRE(a.poll(1) == Delivered{{0, 0, 1}});
  f.broker.rounds_run = false;
  const RequestId first = a.send_acknowledgement(0, 0);
  f.broker.pass(kShareRequestTimeout + milliseconds(100));
  REQUIRE(a.outcome_of(first) == KafkaError::kRequestTimedOut);
  REQUIRE(a.poll().empty());
  const RequestId repeated = a.send_acknowledgement(0, 0);
  REQUIRE_FALSE(a.outcome_of(repeated));
  f.broker.rounds_run = true;
  f.broker.pass(milliseconds(200));
  REQUIRE(a.outcome_of(repeated) == kOk);
  REQUIRE(a.poll() == Delivered{{1, 1, 1}});
}

TEST_CASE("share-partition: a retry after a timeout may repeat acceptances, and add others") {
  ShareFixture f;
  f.produce(4);
  Worker slow(f, "slow");
  Worker a(f, "a");
  REQUIRE(slow.poll(1, true) == Delivered{{0, 0, 1}});
  REQUIRE(a.poll() == Delivered{{1, 3, 1}});
  f.broker.rounds_run = false;
  const RequestId first = a.send_acknowledgement(1, 2);
  f.broker.pass(kShareRequestTimeout + milliseconds(100));
  REQUIRE(a.outcome_of(first) == KafkaError::kRequestTimedOut);
  f.broker.rounds_run = true;
  f.broker.pass(milliseconds(200));
  REQUIRE(a.acknowledge(0, 3) == KafkaError::kInvalidRecordState);
  REQUIRE(a.acknowledge(1, 3) == kOk);
  REQUIRE(f.progress() == Progress{0, 1});
  REQUIRE(a.acknowledge(1, 3) == KafkaError::kInvalidRecordState);
}

TEST_CASE("share-partition: the last delivery has one record, also with a limit of 2") {
  ShareFixture f;
  REQUIRE(f.set("share.delivery.count.limit", "2") == kOk);
  f.produce(3);
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{0, 2, 1}});
  REQUIRE(a.acknowledge(0, 2, AcknowledgeType::kRelease) == kOk);
  REQUIRE(a.poll() == Delivered{{0, 0, 2}});
}

TEST_CASE("share-partition: a member that fetches ahead holds a last delivery alone") {
  ShareFixture f;
  REQUIRE(f.set("share.delivery.count.limit", "2") == kOk);
  f.produce(3);
  Worker a(f, "a");
  Worker b(f, "b");
  REQUIRE(a.poll() == Delivered{{0, 2, 1}});
  REQUIRE(a.acknowledge(0, 1, AcknowledgeType::kRelease) == kOk);
  REQUIRE(a.poll().empty());
  REQUIRE(a.acknowledge(2, 2) == kOk);
  REQUIRE(a.poll() == Delivered{{0, 0, 2}});
  const RequestId waiting = a.send(a.fetch_request(500, 60'000));
  REQUIRE(b.poll() == Delivered{{1, 1, 2}});
  f.produce(1);
  REQUIRE_FALSE(a.take(waiting));
  f.broker.pass(seconds(31));  // both locks end
  REQUIRE(a.take(waiting) == Delivered{{3, 3, 1}});
}

TEST_CASE("share-partition: the records of a response that was never sent do not count") {
  ShareFixture f;
  f.produce(1);
  f.produce(1);
  Worker a(f, "a");
  Worker b(f, "b");
  REQUIRE(a.poll(1) == Delivered{{0, 0, 1}});
  f.broker.rounds_run = false;
  kafka::ShareFetchRequest request = a.fetch_request();
  request.topics[0].partitions[0].acknowledgement_batches = {{Offset(0), Offset(0), {1}, {}}};
  REQUIRE_FALSE(a.take(a.send(request)));
  a.crash();
  f.broker.rounds_run = true;
  const Delivered delivered = b.poll();
  REQUIRE((delivered.size() == 1 && delivered[0][0] == 1));
}

TEST_CASE("share-partition: a group starts where share.auto.offset.reset says, and stays there") {
  const auto [reset, first] = GENERATE(table<std::string, std::int64_t>(
      {{"earliest", 0}, {"by_duration:PT30S", 1}, {"by_duration:PT0.5S", 2}, {"latest", 2}}));
  ShareFixture f;
  REQUIRE(f.set("share.auto.offset.reset", reset) == kOk);
  f.produce(1);
  f.broker.pause(seconds(60));
  f.produce(1);
  f.broker.pause(seconds(1));
  Worker a(f, "a");
  a.poll();
  f.produce(1);
  f.fail_over();
  a.reconnect();
  REQUIRE(a.poll() == Delivered{{first, 2, 1}});
}

TEST_CASE("share-partition: read_committed gets neither aborted nor open records") {
  ShareFixture f;
  REQUIRE(f.set("share.isolation.level", "read_committed") == kOk);
  Transactor producer(f, true);
  producer.write();
  REQUIRE(producer.end(false) == kOk);
  producer.write();
  Worker a(f, "a");
  const RequestId waiting = a.send(a.fetch_request(500, 60'000));
  REQUIRE_FALSE(a.take(waiting));
  REQUIRE(producer.end(true) == kOk);
  REQUIRE(a.take(waiting) == Delivered{{2, 2, 1}});
  REQUIRE(a.acknowledge(2, 2) == kOk);
  REQUIRE(f.progress() == Progress{4, 0});
}

TEST_CASE("share-partition: a reader that waits for an open transaction notices its deletion") {
  ShareFixture f;
  REQUIRE(f.set("share.isolation.level", "read_committed") == kOk);
  Transactor producer(f, true);
  producer.write();
  Worker a(f, "a");
  REQUIRE(a.poll().empty());
  f.broker.ask<kafka::DeleteRecordsResponse>(
      2,
      kafka::DeleteRecordsRequest{{{"orders", {{PartitionIndex(0), Offset(1), {}}}, {}}}, 1'000});
  REQUIRE(a.poll().empty());
  REQUIRE(f.progress() == Progress{1, 0});
}

TEST_CASE("share-partition: deleted records are counted as lost, and held ones can be accepted") {
  ShareFixture f;
  for (int i = 0; i < 4; ++i) f.produce(5);
  Worker a(f, "a");
  REQUIRE(a.poll(10) == Delivered{{0, 9, 1}});
  REQUIRE(a.acknowledge(5, 9, AcknowledgeType::kRelease) == kOk);
  f.broker.ask<kafka::DeleteRecordsResponse>(
      2,
      kafka::DeleteRecordsRequest{{{"orders", {{PartitionIndex(0), Offset(17), {}}}, {}}}, 1'000});
  REQUIRE(a.poll() == Delivered{{17, 19, 1}});
  REQUIRE(a.acknowledge(0, 4) == kOk);
  const auto stats =
      f.broker.shard(shard_of({f.topic, PartitionIndex(0)}, 2).value()).share_stats();
  REQUIRE((stats.at(0).counters.lost == 12 && stats.at(0).lag == 3 && stats.at(0).in_flight == 3));
}

TEST_CASE("share-partition: an unused one leaves memory, and returns with its state") {
  ShareFixture f;
  f.produce(3);
  Worker a(f, "a");
  a.poll();
  REQUIRE(a.acknowledge(0, 1) == kOk);
  a.leave();
  f.broker.pass(kShareIdleTime + seconds(1));
  REQUIRE((f.broker.shard(0).share_stats().empty() && f.broker.shard(1).share_stats().empty()));
  Worker b(f, "b");
  REQUIRE(b.poll() == Delivered{{2, 2, 2}});
  REQUIRE(b.acknowledge(2, 2) == kOk);
}

TEST_CASE("share-partition: a waiting fetch learns that its topic is deleted") {
  ShareFixture f;
  Worker a(f, "a");
  const RequestId waiting = a.send(a.fetch_request(500, 60'000));
  f.broker.commit({controller::RemoveTopicRecord{f.topic}});
  f.broker.settle();
  const auto response = f.broker.response_to<kafka::ShareFetchResponse>(waiting, Worker::kVersion);
  REQUIRE(response.responses.at(0).partitions.at(0).error_code == KafkaError::kNotLeaderOrFollower);
  REQUIRE(a.ask<kafka::ShareFetchResponse>(a.fetch_request())
              .responses.at(0)
              .partitions.at(0)
              .error_code == KafkaError::kUnknownTopicId);
  REQUIRE(a.heartbeat().assignment.value().topic_partitions.empty());
}

}  // namespace
}  // namespace millrace::broker
