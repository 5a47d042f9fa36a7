#include <map>
#include <tuple>

#include "broker/authorizer.h"
#include "broker/client_quota.h"
#include "broker/handlers/01_fetch.h"
#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/transactions/transactor.h"

/// A fetch session skips idle partitions, and still sees what a full scan sees.
namespace millrace::broker {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;

constexpr std::int16_t kByName = 12;
constexpr std::chrono::milliseconds kMaxWait{20};

using NamedPartition = std::pair<std::string, std::int32_t>;
using Positions = std::map<NamedPartition, std::int64_t>;
/// The error, the high watermark, the log start offset and the records.
using Seen = std::tuple<KafkaError, Offset, Offset, std::vector<std::uint8_t>>;

struct SwitchedAuthorizer final : Authorizer {
  [[nodiscard]] AclDecision decide(const RequestContext& who, Operation /*operation*/,
                                   ResourceType /*type*/, std::string_view name) const override {
    if (who.principal == "User:ann") ++consumer_decisions;
    return {.is_allowed = who.principal != "User:ann" || name != denied_topic};
  }
  [[nodiscard]] AclDecision decide_any(const RequestContext& /*who*/, Operation /*operation*/,
                                       ResourceType /*type*/) const override {
    return {.is_allowed = true};
  }

  std::string denied_topic;
  mutable int consumer_decisions = 0;
};

struct SwitchedQuota final : ClientQuota {
  [[nodiscard]] std::size_t admit_fetch(MonotonicTime /*now*/, Duration /*delay_max*/) override {
    return is_exceeded ? 0 : 1 << 20;
  }
  void charge_fetched_bytes(std::size_t /*bytes*/, MonotonicTime /*now*/) override {}
  [[nodiscard]] std::optional<double> reserve_mutations(double partitions, bool /*may_refuse*/,
                                                        MonotonicTime /*now*/) override {
    return partitions;
  }
  void settle_mutations(const MutationOutcome& /*outcome*/, MonotonicTime /*now*/) override {}
  [[nodiscard]] Duration throttle_time(MonotonicTime /*now*/) const override { return {}; }

  bool is_exceeded = false;
};

/// A consumer of "orders" and "t" on a node with three shards.
struct SessionWorld {
  SessionWorld(bool uses_session_id, bool read_committed)
      : uses_session_id(uses_session_id), read_committed(read_committed) {
    broker.create_topic("t", 4, {{"retention.ms", "-1"}});
    for (const ConnectionId each : {connection, scan_connection}) {
      broker.context(each).principal = "User:ann";
      broker.context(each).quota = &quota;
    }
    for (std::int32_t index = 0; index < 4; ++index) positions[{"t", index}] = 0;
    for (std::int32_t index = 0; index < 2; ++index) positions[{"orders", index}] = 0;
  }

  [[nodiscard]] FetchRequest request_for(const Positions& named) const {
    std::vector<sim::FetchFrom> from;
    for (const auto& [key, offset] : named)
      from.push_back({.topic = key.first, .partition = key.second, .offset = offset});
    FetchRequest request = sim::fetch_request(from, kByName);
    request.isolation_level = read_committed ? 1 : 0;
    return request;
  }

  RequestId send_fetch(std::int32_t min_bytes = 1) {
    Positions named = positions;
    if (session_id != 0)
      std::erase_if(named, [&](const auto& each) { return sent.contains(each); });
    FetchRequest request = request_for(named);
    for (const auto& [key, offset] : sent) {
      if (positions.contains(key)) continue;
      known.erase(key);
      if (session_id != 0)
        request.forgotten_topics_data.push_back({key.first, {}, {PartitionIndex(key.second)}});
    }
    sent = {positions.begin(), positions.end()};
    request.max_wait_ms = kMaxWait.count();
    request.min_bytes = min_bytes;
    request.session_id = session_id;
    request.session_epoch = uses_session_id ? session_epoch++ : -1;
    const RequestId id = broker.send(connection, kByName, request);
    broker.settle();
    return id;
  }

  static void add_to(std::map<NamedPartition, Seen>& seen, const FetchResponse& response) {
    for (const auto& topic : response.responses) {
      for (const auto& each : topic.partitions) {
        seen[{topic.topic, each.partition_index.value()}] = {
            each.error_code, each.high_watermark, each.log_start_offset, each.records->flatten()};
      }
    }
  }

  void await_response(RequestId id) {
    broker.pass(kMaxWait);
    const auto response = broker.response_to<FetchResponse>(id, kByName);
    REQUIRE(response.error_code == kOk);
    session_id = response.session_id;
    for (auto& [key, seen] : known) std::get<3>(seen).clear();
    add_to(known, response);
  }

  std::map<NamedPartition, Seen> scan() {
    const RequestId id = broker.send(scan_connection, kByName, request_for(positions));
    broker.settle();
    std::map<NamedPartition, Seen> seen;
    add_to(seen, broker.response_to<FetchResponse>(id, kByName));
    return seen;
  }

  void advance() {
    for (auto& [key, offset] : positions) {
      const auto& [error, high_watermark, log_start, records] = known.at(key);
      if (error == KafkaError::kOffsetOutOfRange) offset = log_start.value();
      if (!records.empty())
        offset = sim::batches_in(BytesChain(SharedBytes::own(records))).back().end_offset().value();
    }
  }

  void produce(std::int32_t partition) { sim::produce(broker, {.partition = partition}, {}, 9); }

  SwitchedAuthorizer authorizer;
  SwitchedQuota quota;
  Fixture fixture{sim::BrokerOptions{.shards = 3,
                                     .settings = {{"offsets.topic.num.partitions", "1"},
                                                  {"transaction.state.log.num.partitions", "1"}},
                                     .authorizer = &authorizer}};
  sim::BrokerHarness& broker = fixture.broker;
  const ConnectionId connection = broker.connect(1);
  const ConnectionId scan_connection = broker.connect(2);
  const bool uses_session_id;
  bool read_committed;
  std::int32_t session_id = 0;
  std::int32_t session_epoch = 0;
  Positions positions;
  std::set<Positions::value_type> sent;
  std::map<NamedPartition, Seen> known;
};

void delete_all_records(sim::BrokerHarness& broker, std::int32_t partition) {
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1'000;
  request.topics = {{"t", {{PartitionIndex(partition), kNoOffset}}}};
  broker.ask<kafka::DeleteRecordsResponse>(2, request);
}

void recreate_topic(sim::BrokerHarness& broker, std::int32_t partitions) {
  broker.commit({controller::RemoveTopicRecord{broker.topic("t").id}});
  broker.settle();
  broker.create_topic("t", partitions, {{"retention.ms", "-1"}});
}

void change_something(SessionWorld& world, Transactor& transactor, bool& is_in_transaction,
                      Random& random) {
  const auto partition = static_cast<std::int32_t>(random.below(4));
  switch (random.below(12)) {
    case 0:
      return delete_all_records(world.broker, partition);
    case 1:
      if (random.chance(1, 3)) recreate_topic(world.broker, random.chance(3, 4) ? 4 : 3);
      return;
    case 2:
      world.authorizer.denied_topic = random.chance(1, 4) ? "t" : "";
      world.broker.commit({controller::AclRecord{{.name = std::to_string(random.next())}}});
      return world.broker.settle();
    case 3:
      is_in_transaction = true;
      return transactor.write();
    case 4:
      if (std::exchange(is_in_transaction, false))
        REQUIRE(transactor.end(random.chance(1, 2)) == kOk);
      return;
    case 5:
      world.quota.is_exceeded = random.chance(1, 4);
      return;
    case 6:
    case 7:
      return;
    default:
      return world.produce(partition);
  }
}

TEST_CASE("fetch: a session sees what a full scan sees, through random changes") {
  const bool uses_session_id = GENERATE(true, false);
  const std::uint64_t seed = GENERATE(1, 2, 3);
  CAPTURE(uses_session_id, seed);
  Random random(seed);
  SessionWorld world(uses_session_id, seed % 2 == 1);
  Transactor transactor(world.fixture, true);
  bool is_in_transaction = false;
  for (int step = 0; step < 200; ++step) {
    CAPTURE(step);
    const NamedPartition toggled{"t", 3};
    if (random.chance(1, 10) && world.positions.erase(toggled) == 0) world.positions[toggled] = 0;
    if (random.chance(1, 30)) world.read_committed = !world.read_committed;
    const bool changes_meanwhile = random.chance(1, 3);
    if (!changes_meanwhile) change_something(world, transactor, is_in_transaction, random);
    const RequestId id = world.send_fetch(seed == 3 ? 200 : 1);
    if (changes_meanwhile) change_something(world, transactor, is_in_transaction, random);
    world.await_response(id);
    if (!changes_meanwhile) REQUIRE(world.known == world.scan());
    if (random.chance(4, 5)) world.advance();
  }
}

TEST_CASE("fetch: idle partitions cost no lookup, and a record ends the wait at once") {
  SessionWorld world(GENERATE(true, false), false);
  world.await_response(world.send_fetch());
  REQUIRE(std::exchange(world.authorizer.consumer_decisions, 0) == 6);
  for (std::int32_t partition = 0; partition < 4; ++partition) {
    const RequestId id = world.send_fetch();
    REQUIRE_FALSE(world.broker.take_reply(id));
    world.produce(partition);
    SessionWorld::add_to(world.known, world.broker.response_to<FetchResponse>(id, kByName));
    world.advance();
    REQUIRE(world.positions.at({"t", partition}) == 1);
  }
  REQUIRE(world.authorizer.consumer_decisions == 0);
  REQUIRE(world.broker.shard(1).topic_counters().at("t").fetch_requests ==
          20);  // 5 requests, 4 partitions
}

TEST_CASE("fetch: the end of a session removes its watches") {
  const bool uses_session_id = GENERATE(true, false);
  SessionWorld world(uses_session_id, false);
  const auto has_watches = [&] {
    return std::ranges::any_of(std::array{0U, 1U, 2U}, [&](std::size_t shard) {
      return world.broker.shard(shard).describe().find(", 0 watches") == std::string::npos;
    });
  };
  world.scan();
  REQUIRE_FALSE(has_watches());
  world.await_response(world.send_fetch());
  world.send_fetch();
  world.broker.disconnect(world.connection);
  world.broker.settle();
  REQUIRE(has_watches() == uses_session_id);
  FetchRequest last;
  last.session_id = world.session_id;
  world.broker.ask<FetchResponse>(kByName, last, 1);
  REQUIRE_FALSE(has_watches());
}

}  // namespace
}  // namespace millrace::broker
