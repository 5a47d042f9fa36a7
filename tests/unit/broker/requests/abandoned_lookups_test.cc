#include "broker/requests/abandoned_lookups.h"

#include "broker/handler_support/disconnects.h"
#include "proto/kafka/messages/create_topics.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/metadata.h"
#include "proto/kafka/messages/share_fetch.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/broker_harness/client_software.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr Duration kAfterSilence = AbandonedLookups::kSilence + milliseconds(200);

/// A client of a node that coordinates all groups, but is fenced.
struct Client {
  explicit Client(const std::string& software = "librdkafka") {
    sim::identify_as(broker, software, "2.16.0");
    REQUIRE(look_up() == KafkaError::kNone);
    set_fenced(true);
  }

  void set_fenced(bool is_fenced) {
    broker.commit({controller::BrokerFenceRecord{sim::BrokerHarness::kNode, is_fenced}});
    broker.settle();
  }
  KafkaError look_up(std::int8_t key_type = 0) {
    kafka::FindCoordinatorRequest request;
    request.key = "copier";
    request.key_type = key_type;
    return broker.ask<kafka::FindCoordinatorResponse>(1, request).error_code;
  }
  void fail_lookups(int count) {
    for (int sent = 0; sent < count; ++sent)
      REQUIRE(look_up() == KafkaError::kCoordinatorNotAvailable);
  }
  bool is_closed_after(Duration time) {
    broker.pass(std::chrono::duration_cast<milliseconds>(time));
    const auto reply = broker.take_reply({broker.connection_of(0), kNoRequest});
    return reply && reply->kind == Reply::Kind::kClose;
  }

  sim::BrokerHarness broker;
};

TEST_CASE("abandoned lookups: librdkafka is disconnected when it has given up") {
  Client client;
  client.fail_lookups(3);
  REQUIRE_FALSE(client.is_closed_after(milliseconds(1000)));
  client.broker.ask<kafka::MetadataResponse>(4, kafka::MetadataRequest{});
  REQUIRE(client.is_closed_after(kAfterSilence - milliseconds(1000)));
}

TEST_CASE("abandoned lookups: a client between two attempts keeps its connection") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts - 1);
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

TEST_CASE("abandoned lookups: a client that looks until it succeeds keeps its connection") {
  Client client;
  for (int second = 0; second < 10; ++second) {
    client.fail_lookups(1);
    REQUIRE_FALSE(client.is_closed_after(milliseconds(1000)));
  }
  client.set_fenced(false);
  REQUIRE(client.look_up() == KafkaError::kNone);
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

TEST_CASE("abandoned lookups: a consumer keeps the connection on which it fetches") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts);
  client.broker.ask<kafka::FetchResponse>(11, kafka::FetchRequest{});
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

TEST_CASE("abandoned lookups: a share consumer keeps its connection") {
  Client client;
  kafka::ShareFetchRequest fetch;
  fetch.group_id = "workers";
  fetch.member_id = "AAAAAAAAAAAAAAAAAAAAAQ";
  fetch.max_records = 1;
  client.broker.ask<kafka::ShareFetchResponse>(1, fetch);
  client.fail_lookups(AbandonedLookups::kAttempts);
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

TEST_CASE("abandoned lookups: a node that has just lost its lease waits for the renewal") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts);
  REQUIRE_FALSE(client.is_closed_after(AbandonedLookups::kSilence - milliseconds(200)));
  client.broker.shard(0).on_message(client.broker.now(), {Lease{client.broker.now().mono}});
  REQUIRE_FALSE(client.is_closed_after(kLeaseRenewalTime - milliseconds(200)));
  REQUIRE(client.is_closed_after(milliseconds(600)));
}

TEST_CASE("abandoned lookups: a node whose peers have stopped waits a minute") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts);
  client.broker.shard(0).on_message(
      client.broker.now(), {Lease{.expires_at = client.broker.now().mono, .stopped = {NodeId(2)}}});
  REQUIRE_FALSE(client.is_closed_after(kStoppedNodesDisconnectTime / 2));
  REQUIRE(client.is_closed_after(kStoppedNodesDisconnectTime / 2 + kAfterSilence));
}

TEST_CASE("abandoned lookups: a fenced node names itself to a transactional producer") {
  Client client;
  client.look_up(1);
  REQUIRE(client.look_up() == KafkaError::kNone);
}

TEST_CASE("abandoned lookups: other clients keep their connections") {
  Client client("apache-kafka-java");
  client.fail_lookups(AbandonedLookups::kAttempts);
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

TEST_CASE("abandoned lookups: a pending request gets its response first") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts);
  client.broker.controller_runs = false;
  kafka::CreateTopicsRequest create;
  create.timeout_ms = 60'000;
  auto& topic = create.topics.emplace_back();
  topic.name = "orders";
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  const RequestId sent = client.broker.send(client.broker.connection_of(0), 4, create);
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
  client.broker.controller_runs = true;
  REQUIRE(client.is_closed_after(milliseconds(200)));
  REQUIRE(client.broker.take_reply(sent).value().kind == Reply::Kind::kSend);
}

TEST_CASE("abandoned lookups: a closed connection is forgotten") {
  Client client;
  client.fail_lookups(AbandonedLookups::kAttempts);
  client.broker.disconnect(client.broker.connection_of(0));
  REQUIRE_FALSE(client.is_closed_after(kAfterSilence));
}

}  // namespace
}  // namespace millrace::broker
