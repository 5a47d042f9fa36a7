#include "broker/handler_support/stale_lookups.h"

#include "broker/handler_support/disconnects.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/metadata.h"
#include "proto/kafka/messages/produce.h"
#include "proto/kafka/messages/txn_offset_commit.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/broker_harness/client_software.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// Gives each partition replicas on nodes 2 and 3 too, and has `leader` lead it.
void move_leaders_to(NodeId leader, sim::BrokerHarness& broker, const controller::Topic& topic) {
  controller::MetadataTransaction records;
  for (const NodeId id : {NodeId(2), NodeId(3)}) {
    broker.register_other_broker(id);
    records.emplace_back(controller::BrokerFenceRecord{id, false});
  }
  for (std::int32_t index = 0; controller::Partition state : topic.partitions) {
    state.isr = state.replicas = {NodeId(1), NodeId(2), NodeId(3)};
    state.directories.resize(3);
    state.leader = leader;
    state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
    state.partition_epoch = PartitionEpoch(state.partition_epoch.value() + 1);
    records.emplace_back(controller::PartitionRecord{{topic.id, PartitionIndex(index++)}, state});
  }
  broker.commit(records);
  broker.settle();
}

/// Returns a request for a group whose coordinator is `leader`.
kafka::FindCoordinatorRequest find_group_of(NodeId leader, sim::BrokerHarness& broker) {
  kafka::FindCoordinatorRequest find;
  find.key = "group";
  broker.ask<kafka::FindCoordinatorResponse>(1, find);
  move_leaders_to(leader, broker, broker.topic("__consumer_offsets"));
  return find;
}

/// Sends the request up to `count_max` times on a new connection, until that is closed.
template <class Request>
int count_responses(sim::BrokerHarness& broker, const Request& request, int count_max = 10,
                    std::chrono::milliseconds interval = {}) {
  const ConnectionId connection = broker.connect();
  int count = 0;
  for (; count < count_max; ++count, broker.pause(interval)) {
    const RequestId sent = broker.send(connection, 1, request);
    broker.settle();
    if (broker.take_reply(sent).value().kind == Reply::Kind::kClose) break;
  }
  return count;
}

TEST_CASE("stale lookups: a node that is cut off together with the leader sends clients on") {
  sim::BrokerHarness broker;
  const auto find = find_group_of(NodeId(2), broker);
  const auto [is_expired, confirming, expected] =
      GENERATE(table<bool, int, int>({{false, 2, 10}, {true, 2, kStaleLookupsMax}, {true, 3, 10}}));
  broker.shard(0).on_message(broker.now(),
                             {Lease{is_expired ? broker.now().mono : MonotonicTime::max(),
                                    {{NodeId(confirming), MonotonicTime::max()}}}});
  REQUIRE(count_responses(broker, find) == 10);  // the lease may be renewed in a moment
  broker.pause(kLeaseRenewalTime);
  REQUIRE(count_responses(broker, find) == expected);
  kafka::MetadataRequest metadata;
  REQUIRE(count_responses(broker, metadata) == 10);  // for no topic
  metadata.topics.reset();
  REQUIRE(count_responses(broker, metadata) == expected);
}

TEST_CASE(
    "stale lookups: a connection stays open for a minute while the other nodes have stopped") {
  sim::BrokerHarness broker;
  const auto find = find_group_of(NodeId(2), broker);
  Lease lease{.expires_at = broker.now().mono, .stopped = {NodeId(2)}};
  const bool have_all_stopped = GENERATE(false, true);
  if (have_all_stopped) lease.stopped.emplace_back(3);
  broker.shard(0).on_message(broker.now(), {lease});
  broker.pause(kLeaseRenewalTime);
  const auto spared = have_all_stopped ? kStoppedNodesDisconnectTime / std::chrono::seconds(1) : 0;
  REQUIRE(count_responses(broker, find, 100, std::chrono::seconds(1)) == spared + kStaleLookupsMax);
}

TEST_CASE("stale lookups: a shard waits for a renewal again when a stopped node returns") {
  MonotonicTime now;
  LeaseTracker tracker;
  tracker.set_lease({.expires_at = now, .stopped = {NodeId(2), NodeId(3)}});
  REQUIRE(tracker.update(now).awaits_renewal);
  REQUIRE(tracker.next_change() == now + kLeaseRenewalTime);
  REQUIRE_FALSE(tracker.update(now += kLeaseRenewalTime).awaits_renewal);
  tracker.set_lease({.expires_at = now, .stopped = {NodeId(3)}});
  REQUIRE(tracker.update(now).awaits_renewal);
  REQUIRE_FALSE(tracker.update(now + kLeaseRenewalTime).awaits_renewal);
}

TEST_CASE("stale lookups: a coordinator without the lease does not name itself") {
  sim::BrokerHarness broker;
  const auto find = find_group_of(NodeId(1), broker);
  REQUIRE(broker.ask<kafka::FindCoordinatorResponse>(1, find).node_id == NodeId(1));
  broker.shard(0).on_message(broker.now(), {Lease{broker.now().mono}});
  REQUIRE(broker.ask<kafka::FindCoordinatorResponse>(1, find).error_code ==
          kafka::KafkaError::kCoordinatorNotAvailable);
}

TEST_CASE("stale lookups: a node without a lease names itself to librdkafka's transactions") {
  const std::string software = GENERATE("librdkafka", "apache-kafka-java");
  const std::string before = GENERATE("lookup", "commit", "transactional write", "write");
  CAPTURE(software, before);
  sim::BrokerHarness broker;
  const auto find = find_group_of(NodeId(1), broker);
  sim::identify_as(broker, software, "2.16.0");
  if (before == "lookup") {
    auto find_transaction = find;
    find_transaction.key_type = 1;
    broker.ask<kafka::FindCoordinatorResponse>(1, find_transaction);
  } else if (before == "commit") {
    broker.ask<kafka::TxnOffsetCommitResponse>(3, kafka::TxnOffsetCommitRequest{});
  } else {
    kafka::ProduceRequest produce;
    produce.acks = -1;
    if (before != "write") produce.transactional_id = "copier";
    broker.ask<kafka::ProduceResponse>(7, produce);
  }
  broker.shard(0).on_message(broker.now(), {Lease{broker.now().mono}});
  const auto response = broker.ask<kafka::FindCoordinatorResponse>(1, find);
  if (software == "librdkafka" && before != "write") {
    REQUIRE(response.node_id == NodeId(1));
  } else {
    REQUIRE(response.error_code == kafka::KafkaError::kCoordinatorNotAvailable);
  }
}

TEST_CASE("stale lookups: a later cut does not inherit the count of a connection") {
  sim::BrokerHarness broker;
  const auto find = find_group_of(NodeId(2), broker);
  const ConnectionId connection = broker.connect();
  for (int round = 0; round < 4 * kStaleLookupsMax; ++round) {
    broker.shard(0).on_message(broker.now(), {Lease{broker.now().mono}});
    if (round % kStaleLookupsMax == 0) broker.pause(std::chrono::seconds(61));
    const RequestId sent = broker.send(connection, 1, find);
    broker.settle();
    REQUIRE(broker.take_reply(sent).value().kind != Reply::Kind::kClose);
  }
}

TEST_CASE("stale lookups: a leader that still acknowledges keeps its clients") {
  const Settings settings;
  MetadataView metadata(NodeId(1), settings);
  metadata.set_lease({.is_expired = true, .confirming = {NodeId(2)}});
  controller::Partition state;
  state.leader = NodeId(1);
  state.isr = state.replicas = {NodeId(1), NodeId(2), NodeId(3)};
  REQUIRE(may_have_new_leader(metadata, state));
  state.isr = {NodeId(1), NodeId(2)};
  REQUIRE_FALSE(may_have_new_leader(metadata, state));
}

}  // namespace

}  // namespace millrace::broker
