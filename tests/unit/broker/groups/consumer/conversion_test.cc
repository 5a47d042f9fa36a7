#include "proto/kafka/codec/consumer_protocol.h"
#include "tests/unit/broker/groups/consumer/consumer_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;
using std::chrono::seconds;

std::string both_partitions() {
  return std::string(as_text(
      kafka::encode_assignment({{"orders", {PartitionIndex(0), PartitionIndex(1)}}}, 0).view()));
}

/// Version 1, of a cooperative member that reads both partitions.
SharedBytes subscription_owning_both() {
  std::string text(as_text(subscription_to("orders").view()));
  text[1] = 1;
  const std::string owned = both_partitions();  // between a version and user data
  return bytes(text + owned.substr(2, owned.size() - 6));
}

/// The only member of a classic group.
void enter_classic(Fixture& f, Member& member, const std::string& assignment = both_partitions()) {
  member.subscription = subscription_to("orders");
  member.begin_join();
  while (!member.end_join()) f.broker.pass(milliseconds(100));
  REQUIRE(member.joined.leader == member.id);
  member.begin_sync({{member.id, assignment}});
  REQUIRE(member.end_sync().error_code == KafkaError::kNone);
}

/// Rejoins a classic member to a consumer group. Returns how many partitions it is assigned.
std::size_t rejoin(Member& member) {
  member.begin_join();
  REQUIRE(member.end_join());
  REQUIRE(member.joined.error_code == KafkaError::kNone);
  REQUIRE(member.joined.leader.empty());
  member.begin_sync();
  const auto topics = kafka::decode_assignment(member.end_sync().assignment)->topics;
  return topics.empty() ? 0 : topics.at(0).partitions.size();
}

TEST_CASE("conversion: a classic member keeps its partitions and offsets, there and back") {
  ConsumerFixture f;
  Member classic(f.broker);
  enter_classic(f, classic);
  REQUIRE(f.commit(9, classic.joined.generation_id, classic.id) == KafkaError::kNone);
  Consumer a(f.broker, "a");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.epoch == classic.joined.generation_id + 1);
  REQUIRE(a.partitions().empty());
  REQUIRE(f.type() == "consumer");
  REQUIRE(classic.heartbeat() == KafkaError::kRebalanceInProgress);
  REQUIRE(f.commit(10, classic.joined.generation_id, classic.id) == KafkaError::kNone);
  REQUIRE(rejoin(classic) == 1);
  REQUIRE(classic.heartbeat() == KafkaError::kNone);
  f.settle({&a});
  REQUIRE(a.partitions().size() == 1);

  REQUIRE(a.leave() == KafkaError::kNone);
  REQUIRE(classic.heartbeat() == KafkaError::kRebalanceInProgress);
  classic.begin_join();
  REQUIRE(classic.end_join());
  REQUIRE(f.type() == "classic");
  if (GENERATE(false, true)) f.fail_over();
  REQUIRE(f.type() == "classic");
  REQUIRE(classic.heartbeat() == KafkaError::kRebalanceInProgress);  // to elect a leader
  REQUIRE(kafka::decode_assignment(f.describe().members.at(0).member_assignment)
              ->topics.at(0)
              .partitions.size() == 2);
  REQUIRE(f.committed() == Offset(10));
}

TEST_CASE(
    "conversion: the next coordinator has the classic members, and removes one that does not "
    "rejoin") {
  ConsumerFixture f;
  Member classic(f.broker);
  enter_classic(f, classic);
  Consumer a(f.broker, "a");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  f.fail_over();
  for (int second = 0; second < 20; second += 4) {
    REQUIRE(classic.heartbeat() == KafkaError::kRebalanceInProgress);
    REQUIRE(a.heartbeat() == KafkaError::kNone);
    REQUIRE(a.partitions().empty());
    f.broker.pass(seconds(4));
  }
  f.broker.pass(seconds(2));
  REQUIRE(classic.heartbeat() == KafkaError::kUnknownMemberId);
  f.settle({&a});
  REQUIRE(a.partitions().size() == 2);
}

TEST_CASE(
    "conversion: a member that joins while the way back is stored keeps it a consumer group") {
  ConsumerFixture f;
  Member classic(f.broker);
  enter_classic(f, classic);
  Consumer a(f.broker, "a");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.leave() == KafkaError::kNone);
  f.broker.rounds_run = false;
  classic.begin_join();
  Consumer b(f.broker, "b");
  const RequestId sent = b.send();
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(classic.end_join());
  REQUIRE(b.take_answer(sent) == KafkaError::kNone);
  f.fail_over();
  REQUIRE(f.describe_consumers().members.size() == 2);
  REQUIRE(classic.heartbeat() == KafkaError::kRebalanceInProgress);
}

TEST_CASE("conversion: a partition that a cooperative member is revoking is not free yet") {
  ConsumerFixture f;
  Member classic(f.broker);
  enter_classic(f, classic);
  classic.subscription = subscription_owning_both();
  classic.begin_join();
  REQUIRE(classic.end_join());
  classic.begin_sync({{classic.id, ""}});
  Consumer a(f.broker, "a");
  for (int i = 0; i < 2; ++i) REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions().empty());
  classic.subscription = subscription_to("orders");
  REQUIRE(rejoin(classic) == 1);
  f.settle({&a});
  REQUIRE(a.partitions().size() == 1);
}

TEST_CASE("conversion: a removed classic member that rejoins with its partitions is unknown") {
  ConsumerFixture f;
  Member classic(f.broker);
  enter_classic(f, classic);
  Consumer a(f.broker, "a");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  f.broker.pass(seconds(11));
  classic.subscription = subscription_owning_both();
  classic.begin_join();
  REQUIRE(classic.end_join());
  REQUIRE(classic.joined.error_code == KafkaError::kUnknownMemberId);

  // As franz-go does: it takes a new id and still names its old partitions.
  classic.id.clear();
  classic.begin_join();
  REQUIRE(classic.end_join());
  REQUIRE(classic.joined.error_code == KafkaError::kNone);
  REQUIRE(f.describe_consumers().members.size() == 2);
}

TEST_CASE("conversion: a waiting JoinGroup fails so that the member rejoins") {
  ConsumerFixture f;
  Member first(f.broker);
  enter_classic(f, first);
  Member second(f.broker);
  second.subscription = first.subscription;
  second.begin_join();
  REQUIRE_FALSE(second.end_join());
  Consumer a(f.broker, "a");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(second.end_join());
  REQUIRE(second.joined.error_code == KafkaError::kRebalanceInProgress);
  REQUIRE(rejoin(second) == 0);
  Member worker(f.broker);
  worker.protocol_type = "connect";
  worker.begin_join();
  REQUIRE(worker.end_join());
  REQUIRE(worker.joined.error_code == KafkaError::kInconsistentGroupProtocol);
}

TEST_CASE("conversion: a group that cannot convert stays as it is") {
  const std::string why =
      GENERATE("policy", "not consumers", "data of its own", "not in the format");
  ConsumerFixture f(std::map<std::string, std::string>{
      {"group.consumer.migration.policy", why == "policy" ? "DOWNGRADE" : "upgrade"}});
  Member classic(f.broker);
  if (why == "not consumers") classic.protocol_type = "connect";
  std::string assignment = both_partitions();
  if (why == "data of its own")
    assignment.replace(assignment.size() - 4, 4, std::string("\0\0\0\1x", 5));
  enter_classic(f, classic, why == "not in the format" ? "all of it" : assignment);
  Consumer a(f.broker, "a");
  const auto response = a.ask(a.request());
  REQUIRE(response.error_code == KafkaError::kGroupIdNotFound);
  REQUIRE(response.error_message->find(why) != std::string::npos);
  REQUIRE(classic.heartbeat() == KafkaError::kNone);
}

TEST_CASE("conversion: an empty group converts whatever the policy, and keeps its epoch") {
  ConsumerFixture f(
      std::map<std::string, std::string>{{"group.consumer.migration.policy", "disabled"}});
  Consumer a(f.broker, "a");
  f.settle({&a});
  REQUIRE(a.leave() == KafkaError::kNone);
  Member worker(f.broker);
  worker.protocol_type = "connect";
  enter(f, worker);
  REQUIRE(worker.joined.generation_id == 3);
  f.fail_over();
  REQUIRE(f.type() == "classic");
  REQUIRE(worker.leave() == KafkaError::kNone);
  Consumer b(f.broker, "b");
  f.settle({&b});
  REQUIRE(b.epoch == 5);
  f.fail_over();
  REQUIRE(f.type() == "consumer");
}

}  // namespace
}  // namespace millrace::broker
