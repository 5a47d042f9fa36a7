#include "broker/share/share_sessions.h"

#include <functional>

#include "broker/limits.h"
#include "tests/unit/broker/share/share_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using kafka::ShareFetchRequest;
using kafka::ShareFetchResponse;

TEST_CASE("share session: each bad request gets the protocol's error, and the session goes on") {
  ShareFixture f;
  Worker a(f, "a");
  a.poll();
  const std::vector<std::pair<std::function<void(ShareFetchRequest&)>, KafkaError>> cases{
      {[](auto& r) { r.share_session_epoch += 1; }, KafkaError::kInvalidShareSessionEpoch},
      {[](auto& r) { r.share_session_epoch = -2; }, KafkaError::kInvalidShareSessionEpoch},
      {[](auto& r) { r.member_id = "other"; }, KafkaError::kShareSessionNotFound},
      {[](auto& r) { r.member_id.reset(); }, KafkaError::kInvalidRequest},
      {[](auto& r) { r.member_id = std::string(37, 'm'); }, KafkaError::kInvalidRequest},
      {[](auto& r) { r.group_id.reset(); }, KafkaError::kInvalidRequest},
      {[](auto& r) { r.is_renew_ack = true; }, KafkaError::kInvalidRequest},
      {[](auto& r) {
         r.share_session_epoch = 0;
         r.topics[0].partitions[0].acknowledgement_batches = {{Offset(0), Offset(0), {1}, {}}};
       },
       KafkaError::kInvalidRequest}};
  for (const auto& [spoil, error] : cases) {
    ShareFetchRequest request = a.fetch_request();
    --a.session_epoch;
    spoil(request);
    REQUIRE(a.ask<ShareFetchResponse>(request).error_code == error);
  }
  REQUIRE(a.ask<kafka::ShareAcknowledgeResponse>(kafka::ShareAcknowledgeRequest{kGroup, "a", 0})
              .error_code == KafkaError::kInvalidShareSessionEpoch);
  REQUIRE(a.poll().empty());
}

TEST_CASE("share session: another connection may acknowledge, also in a forgotten partition") {
  ShareFixture f;
  f.produce(2);
  Worker a(f, "a");
  REQUIRE(a.poll(1, true) == Delivered{{0, 0, 1}});
  ShareFetchRequest forget = a.fetch_request();
  forget.topics.clear();
  forget.forgotten_topics_data = {{f.topic, {PartitionIndex(0)}, {}}};
  REQUIRE(a.take(a.send(forget)) == Delivered());
  a.connection = f.broker.connect(0);
  REQUIRE(a.acknowledge(0, 0) == KafkaError::kNone);
  a.crash();  // not the connection that has opened the session
  a.connection = f.broker.connect(0);
  REQUIRE(a.poll() == Delivered{{1, 1, 1}});
}

TEST_CASE("share session: one too many is refused after its wait, until another one ends") {
  ShareFixture f({{"group.share.max.share.sessions", "1"}, {"group.share.max.size", "2"}});
  Worker a(f, "a");
  Worker b(f, "b", 0);
  a.poll();
  const RequestId refused = b.send(b.fetch_request(500, 100));
  REQUIRE_FALSE(f.broker.take_reply(refused));
  f.broker.pass(std::chrono::milliseconds(150));
  REQUIRE(f.broker.response_to<ShareFetchResponse>(refused, Worker::kVersion).error_code ==
          KafkaError::kShareSessionLimitReached);
  a.crash();
  b.session_epoch = 0;
  REQUIRE(b.poll().empty());
  b.id = "c";
  REQUIRE(b.heartbeat(0).error_code == KafkaError::kGroupMaxSizeReached);
}

TEST_CASE("share session: the partitions of one session and of all sessions are limited") {
  ShareSessions sessions(100);
  ShareSessionRequest request{.who = {"g", "a"}};
  for (std::int32_t i = 0; std::cmp_less_equal(i, kShareSessionPartitionsMax); ++i)
    request.added.push_back({TopicId(), PartitionIndex(i)});
  REQUIRE(sessions.on_request(request).outcome.error == KafkaError::kShareSessionLimitReached);
  request.added.pop_back();
  for (std::size_t i = 0; i < kAllShareSessionsPartitionsMax / kShareSessionPartitionsMax; ++i) {
    request.who.member = std::to_string(i);
    REQUIRE_FALSE(sessions.on_request(request).outcome.is_error());
  }
  const ShareSessionRequest other{.who = {"g", "b"}, .added = {{}}};
  REQUIRE(sessions.on_request(other).outcome.error == KafkaError::kShareSessionLimitReached);
  REQUIRE(sessions.on_connection_closed({}).size() == kAllShareSessionsPartitionsMax);
  REQUIRE_FALSE(sessions.on_request(other).outcome.is_error());
}

}  // namespace
}  // namespace millrace::broker
