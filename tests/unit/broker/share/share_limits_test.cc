#include "broker/limits.h"
#include "broker/share/state_record.h"
#include "proto/kafka/records/batch_builder.h"
#include "tests/unit/broker/share/share_fixture.h"
#include "tests/unit/broker/transactions/transactor.h"

namespace millrace::broker {
namespace {

TEST_CASE("share limits: a group beyond kSharePartitionsMax is served when others have stopped") {
  ShareFixture f;
  f.produce(1);
  const TopicPartitionId id{f.topic, PartitionIndex(0)};
  Shard& owner = f.broker.shard(shard_of(id, 2).value());
  Worker a(f, "a");
  for (std::uint64_t i = 0; i < kSharePartitionsMax; ++i) {
    const ReplyAddress fetch{ShardIndex(0), 1'000'000 + i};
    const std::string group = fmt::format("other-{}", i);
    owner.on_message(f.broker.now(),
                     {ShareHostMessage(AcquireRequest{fetch, {group, "m"}, {id}, {1, 1}})});
    owner.on_message(f.broker.now(), {ShareHostMessage(EndShareFetch{fetch, group, {id}})});
    f.broker.settle();
  }
  REQUIRE(a.poll().empty());
  REQUIRE(f.broker.warnings.back().reason == "it serves 20000 share-partitions");
  f.broker.pause(kShareUnknownIdleTime);
  f.broker.pass(std::chrono::milliseconds(100));
  REQUIRE(a.poll() == Delivered{{0, 0, 1}});
}

TEST_CASE("share limits: a home with kShareStatesMax states serves those, and opens no other") {
  ShareFixture f(
      ShareFixture::SettingValues{{"share.coordinator.state.topic.num.partitions", "1"}});
  f.produce(1);
  Worker a(f, "a");
  REQUIRE(a.poll() == Delivered{{0, 0, 1}});
  kafka::BatchBuilder builder;
  for (std::uint64_t i = 1; i < kShareStatesMax; ++i) {
    const KeyedRecord record =
        encode(ShareStateRecord{{{"other", {f.topic, PartitionIndex(0)}}, ShareStateId(i)},
                                ShareStateValue{LeaderEpoch(0), 0, f.broker.now().wall}});
    builder.add(f.broker.now().wall, record.key.view(), record.value->view());
  }
  f.append_to_home(builder.build());
  f.fail_over();
  a.reconnect();
  REQUIRE(a.poll() == Delivered{{0, 0, 1}});
  a.leave();
  // The harness repeats its random numbers after a restart, so the first reset keeps the state id.
  for (int i = 0; i < 2; ++i) REQUIRE(f.reset(0) == kafka::KafkaError::kNone);
  Worker b(f, "b");
  REQUIRE(b.poll().empty());
  REQUIRE(f.broker.warnings.back().reason == "it has 100000 states");
}

TEST_CASE("share limits: aborted records beyond kShareReadsPerFetchMax reads wait for a tick") {
  ShareFixture f;
  REQUIRE(f.set("share.isolation.level", "read_committed") == kOk);
  Worker a(f, "a");
  a.poll();
  Transactor producer(f, true);
  for (int i = 0; i < kShareReadsPerFetchMax; ++i) producer.write();
  REQUIRE(producer.end(false) == kOk);
  f.produce(1);
  kafka::ShareFetchRequest request = a.fetch_request(500, 60'000);
  request.max_bytes = 1;  // each read returns one batch
  const RequestId waiting = a.send(request);
  REQUIRE_FALSE(a.take(waiting));
  f.broker.pass(std::chrono::milliseconds(100));
  constexpr std::int64_t kAfterMarker = kShareReadsPerFetchMax + 1;
  REQUIRE(a.take(waiting) == Delivered{{kAfterMarker, kAfterMarker, 1}});
}

}  // namespace
}  // namespace millrace::broker
