#include "node/replication/replication_host.h"

#include <sys/resource.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <iostream>

#include "controller/metadata/apply.h"
#include "node/loops/event.h"
#include "tests/support/shard_messages.h"
#include "tests/unit/node/peer/replica_node.h"

namespace millrace::node {
namespace {

using broker::DataClass;

constexpr std::size_t kShards = 2;

TopicPartitionId partition(std::int32_t number) {
  return {TopicId(Uuid({1})), PartitionIndex(number)};
}

broker::ReplicaData data_of(std::int32_t number, std::int64_t from, SharedBytes records = {}) {
  broker::ReplicaData data;
  data.id = partition(number);
  data.from = Offset(from);
  data.batches = BytesChain(std::move(records));
  return data;
}

/// The metadata with these nodes in it.
controller::ImagePtr image_of(std::map<NodeId, RegisteredNode> nodes,
                              std::int16_t level = kReplicationLevel) {
  controller::MetadataTransaction records{
      controller::FeatureRecord{std::string(controller::kVersionFeature), level}};
  for (const auto& [id, where] : nodes) {
    controller::BrokerRecord broker;
    broker.id = id;
    broker.incarnation = where.incarnation;
    broker.peer = controller::Endpoint{"CONTROLLER", where.address.host, where.address.port};
    records.emplace_back(broker);
  }
  records.emplace_back(controller::TopicRecord{partition(0).topic_id, "t"});
  auto image = controller::apply_records(controller::MetadataImage(), records);
  REQUIRE_OK(image);
  return *image;
}

/// A node with two shards that record the messages that they receive.
class Host {
 public:
  explicit Host(std::int32_t id)
      : peers(id),
        host(NodeId(id), make_shards(), std::make_shared<storage::HeapMemory>(), kZstdStreamBytes,
             zone_traffic_) {
    for (auto& loop : loops_) loop.start();
    host.start(peers.peers());
  }
  ~Host() { stop(); }

  void stop() {
    host.stop();
    peers.stop();
    for (auto& loop : loops_) loop.stop();
  }

  [[nodiscard]] RegisteredNode registered() const {
    return {peers.address(), IncarnationId(Uuid({1}))};
  }

  /// On a shard's loop.
  void run(std::size_t shard, Task task) { loops_[shard].post(std::move(task)); }
  /// As a shard does at the end of its turn.
  void send(std::size_t shard, std::vector<ReplicationHost::Addressed> messages) {
    boost::asio::post(loops_[shard].context(), [this, messages = std::move(messages)]() mutable {
      host.send(std::move(messages));
    });
  }
  void wait_until(const std::string& what, const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    const MutexLock lock(mutex_);
    while (!holds()) {
      if (changed_.wait_until(mutex_, deadline) == std::cv_status::timeout)
        FAIL("waited in vain until " << what);
    }
  }
  /// Both shards know of both streams.
  void wait_for_streams(std::size_t count = 2) {
    wait_until("its streams are there", [&] {
      for (const auto& each : heard) {
        std::size_t connected = 0;
        for (const auto& message : each) {
          const auto* change = broker::body_if<broker::ReplicaStreamChanged>(message);
          connected += change != nullptr && change->is_connected ? 1 : 0;
        }
        if (connected < count) return false;
      }
      return true;
    });
  }
  /// The partitions' data that a shard got, in order.
  std::vector<std::int64_t> data(std::size_t shard) {
    std::vector<std::int64_t> all;
    for (const auto& message : heard[shard]) {
      const auto* some = broker::body_if<broker::ReplicaMessages>(message);
      if (some == nullptr) continue;
      for (const auto& each : some->messages) {
        if (const auto* data = std::get_if<broker::ReplicaData>(&each))
          all.push_back(data->from.value());
      }
    }
    return all;
  }

 private:
  std::vector<ReplicationHost::Shard> make_shards() {
    std::vector<ReplicationHost::Shard> shards;
    for (std::size_t i = 0; i < kShards; ++i) {
      shards.push_back({&loops_[i], [this, i](broker::ShardMessage message) {
                          loops_[i].post([this, i, message = std::move(message)]() mutable {
                            hear(i, std::move(message));
                          });
                        }});
    }
    return shards;
  }
  void hear(std::size_t shard, broker::ShardMessage message) {
    const MutexLock lock(mutex_);
    const auto* some = broker::body_if<broker::ReplicaMessages>(message);
    if (some == nullptr || !on_message) {
      heard[shard].push_back(std::move(message));
    } else {
      for (const auto& each : some->messages) on_message(shard, each);
    }
    changed_.notify_all();
  }

  std::array<Loop, kShards> loops_{Loop("shard-0"), Loop("shard-1")};
  Mutex mutex_;
  CondVar changed_;
  ZoneTrafficMeter zone_traffic_;

 public:
  std::array<std::vector<broker::ShardMessage>, kShards> heard;  // guarded by wait_until()
  /// If set, receives the messages for partitions instead of `heard`. Set it before any arrive.
  std::function<void(std::size_t shard, const broker::ReplicaMessage&)> on_message;
  TestNode peers;
  ReplicationHost host;
};

void introduce(std::initializer_list<Host*> hosts, std::int16_t level = kReplicationLevel) {
  std::map<NodeId, RegisteredNode> nodes;
  for (const auto* each : hosts) nodes[each->peers.id()] = each->registered();
  for (auto* each : hosts) each->host.on_image(image_of(nodes, level), "always");
}

double cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

}  // namespace

TEST_CASE("nodes replicate only from the version level at which all support it") {
  const std::map<NodeId, RegisteredNode> nodes{
      {NodeId(1), {{"b1.example", 9093}, IncarnationId(Uuid({1}))}},
      {NodeId(2), {{"b2.example", 9093}, IncarnationId(Uuid({2}))}}};
  REQUIRE(nodes_that_replicate(*image_of(nodes, kReplicationLevel - 1)).empty());
  REQUIRE(nodes_that_replicate(*image_of(nodes)) == nodes);
}

TEST_CASE("each shard sees a stream connect, the messages for its partitions, and the loss") {
  Host a(1);
  auto b = std::make_unique<Host>(2);
  introduce({&a, b.get()});
  a.wait_for_streams();
  b->wait_for_streams();
  std::array<std::vector<std::int64_t>, kShards> wanted;
  for (std::int32_t i = 0; i < 200; ++i) {
    const auto shard = broker::shard_of(partition(i), kShards).value();
    wanted[shard].push_back(i);
    a.send(shard, {{NodeId(2), data_of(i, i)}});
  }
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    REQUIRE_FALSE(wanted[shard].empty());
    b->wait_until("its data is there",
                  [&] { return b->data(shard).size() == wanted[shard].size(); });
    REQUIRE(b->data(shard) == wanted[shard]);
  }
  // Acks go the other way on the same stream.
  b->send(0, {{NodeId(1), broker::ReplicaAck{partition(0), {}, {}}}});
  const auto owner = broker::shard_of(partition(0), kShards).value();
  a.wait_until("the ack is there", [&] {
    return broker::body_if<broker::ReplicaMessages>(a.heard[owner].back()) != nullptr;
  });
  REQUIRE(a.host.counters().from_leaders == 1);
  REQUIRE(a.host.counters().to_followers == 1);
  REQUIRE(a.host.counters().messages_dropped == 0);
  b = nullptr;
  a.wait_until("both ends are told", [&] {
    for (const auto& each : a.heard) {
      const auto* last = broker::body_if<broker::ReplicaStreamChanged>(each.back());
      const auto* before = broker::body_if<broker::ReplicaStreamChanged>(each[each.size() - 2]);
      if (last == nullptr || before == nullptr) return false;
      if (last->is_connected || before->is_connected) return false;
    }
    return true;
  });
  a.send(0, {{NodeId(2), data_of(1, 1)}});
  while (a.host.counters().messages_dropped == 0) std::this_thread::yield();
}

TEST_CASE("a deferred read ends without a write, on the follower and on the leader") {
  Host leader(1);
  Host follower(2);
  introduce({&leader, &follower});
  leader.wait_for_streams();
  follower.wait_for_streams();
  const auto shard = broker::shard_of(partition(0), kShards).value();
  std::int64_t end = 0;
  const auto append = [&] {
    leader.send(shard, {{NodeId(2), data_of(0, end++, SharedBytes::copy_of(as_bytes("x")))}});
    follower.wait_until("the record is there",
                        [&] { return std::ssize(follower.data(shard)) == end; });
  };
  const auto acknowledge = [&](std::uint64_t bytes) {
    std::size_t before = 0;
    leader.wait_until("its messages are counted",
                      [&] { return (before = leader.heard[shard].size()) > 0; });
    follower.send(
        shard,
        {{NodeId(1),
          broker::ReplicaAck{.id = partition(0), .acked_end = Offset(end), .taken_bytes = bytes}}});
    leader.wait_until("the ack is there", [&] { return leader.heard[shard].size() > before; });
  };
  const auto deferred_reads = [](const Host& node) { return node.host.counters().deferred_reads; };
  // The new metadata delays the first deferral.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (deferred_reads(leader) == 0 || deferred_reads(follower) == 0) {
    if (std::chrono::steady_clock::now() > deadline) FAIL("no read was deferred");
    append();
    acknowledge(1);
  }
  acknowledge(0);
  const std::uint64_t before = deferred_reads(follower);
  append();
  REQUIRE(deferred_reads(follower) == before + 1);
  append();
}

TEST_CASE("records are compressed from millrace.version 5 on, and arrive in order") {
  const std::int16_t level = GENERATE(4, 5);
  Host a(1);
  Host b(2);
  introduce({&a, &b}, level);
  a.wait_for_streams();
  b.wait_for_streams();
  const auto shard = broker::shard_of(partition(0), kShards).value();
  b.send(shard, {{NodeId(1), broker::ReplicaAck{partition(0), {}, {}}}});
  a.wait_until("the follower's first frame is there", [&] { return a.heard[shard].size() == 3; });
  std::vector<std::int64_t> sent;
  for (std::size_t i = 0; i < 100; ++i) {
    const auto records = SharedBytes::own(std::vector<std::uint8_t>(i % 30 == 0 ? 100'000 : 1'000));
    a.send(shard, {{NodeId(2), data_of(0, sent.emplace_back(i), records)}});
  }
  b.wait_until("the records are there", [&] { return b.data(shard) == sent; });
  const ReplicationCounters counters = a.host.counters();
  REQUIRE((counters.bytes_out[0] < counters.plain_bytes_out / 10) == (level == 5));
}

TEST_CASE("a node that sends what cannot be read loses its stream") {
  Host a(1);
  ReplicaNode b(2);
  a.host.on_image(image_of({{b.id(), b.registered()}}), "always");
  b.know({{NodeId(1), a.registered()}});
  const ReplicaStreamId to_leader{NodeId(1), true};
  b.wait_until("it is connected", [&] { return !b.story(to_leader).empty(); });
  SECTION("not a frame") {
    b.send(to_leader, "garbage");
  }
  SECTION("a corrupt compressed frame") {
    auto frame = encode_compressed_frame({{encode(ReplicaFrame())}}, 0).flatten();
    frame.back() ^= 1;
    b.send(to_leader, SharedBytes::own(frame));
  }
  SECTION("data from a follower") {
    b.send(to_leader, SharedBytes::own(encode({DataClass::kInSync, {data_of(1, 1)}}).flatten()));
  }
  b.wait_until("it is connected again", [&] { return b.story(to_leader).size() >= 3; });
  REQUIRE(b.story(to_leader) == StreamStory{"connected", "lost", "connected"});
  REQUIRE(a.host.counters().malformed == 1);
  REQUIRE(a.data(0).empty());
  REQUIRE(a.data(1).empty());
}

TEST_CASE("messages for a lost stream are not sent on the next one") {
  Host a(1);
  auto b = std::make_unique<Host>(2);
  introduce({&a, b.get()});
  a.wait_for_streams();
  const auto shard = broker::shard_of(partition(0), kShards).value();
  Event go_on;
  a.run(shard, [&] { go_on.wait(); });
  a.send(shard, {{NodeId(2), data_of(0, 1)}});  // waits for the end of the turn
  b = std::make_unique<Host>(2);
  introduce({&a, b.get()});
  b->wait_for_streams();
  go_on.set();
  a.wait_for_streams(4);
  REQUIRE(a.host.counters().messages_dropped == 1);
  a.send(shard, {{NodeId(2), data_of(0, 2)}});
  b->wait_until("the later message is there", [&] { return !b->data(shard).empty(); });
  REQUIRE(b->data(shard) == std::vector<std::int64_t>{2});
}

TEST_CASE("a stream ends when too much waits for it") {
  Host a(1);
  Host b(2);
  introduce({&a, &b});
  a.wait_for_streams();
  constexpr std::size_t kPiece = 64 << 20;
  const auto records = SharedBytes::own(std::vector<std::uint8_t>(kPiece));
  a.send(0, std::vector<ReplicationHost::Addressed>(kWaitingBytesMax / kPiece + 1,
                                                    {NodeId(2), data_of(0, 0, records)}));
  a.wait_for_streams(3);
  REQUIRE(b.data(0).empty());
  REQUIRE(b.data(1).empty());
}

TEST_CASE("speed of replication", "[.speed]") {
  Host a(1);
  Host b(2);
  constexpr std::size_t kPiece = 64 << 10;
  constexpr std::size_t kPieces = 64 << 10;
  constexpr std::size_t kUnderWay = 256;
  constexpr std::size_t kPings = 20'000;
  const auto records = SharedBytes::own(std::vector<std::uint8_t>(kPiece, 7));
  std::size_t arrived = 0;
  std::size_t answered = 0;
  Event all_arrived;
  Event all_answered;
  const auto send_piece = [&] { a.send(0, {{NodeId(2), data_of(1, 1, records)}}); };
  b.on_message = [&](std::size_t shard, const broker::ReplicaMessage& message) {
    const auto& data = std::get<broker::ReplicaData>(message);
    if (data.batches.empty()) {
      return b.send(shard, {{NodeId(1), broker::ReplicaAck{data.id, {}, {}}}});
    }
    if (++arrived == kPieces) return all_arrived.set();
    if (arrived + kUnderWay <= kPieces) send_piece();
  };
  a.on_message = [&](std::size_t shard, const broker::ReplicaMessage&) {
    if (++answered == kPings) return all_answered.set();
    a.send(shard, {{NodeId(2), data_of(0, 0)}});
  };
  introduce({&a, &b});
  a.wait_for_streams();
  b.wait_for_streams();

  const auto measure = [&](const Event& end, const std::function<void()>& begin) {
    const auto cpu = cpu_seconds();
    const auto begun = std::chrono::steady_clock::now();
    begin();
    end.wait();
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
    return std::pair(took.count(), cpu_seconds() - cpu);
  };
  const auto [took, cpu] = measure(all_arrived, [&] {
    for (std::size_t i = 0; i < kUnderWay; ++i) send_piece();
  });
  const double gb = static_cast<double>(kPieces * kPiece) / 1e9;
  std::cout << "batches of 64 KiB: " << gb * 1000 / took << " MB/s, " << cpu / gb << " CPU-s/GB, "
            << gb * 1e9 / static_cast<double>(a.host.counters().frames_out) << " bytes a frame\n";
  const auto [turns, cpu_of_turns] =
      measure(all_answered, [&] { a.send(0, {{NodeId(2), data_of(0, 0)}}); });
  std::cout << "round trip from shard to shard: " << turns * 1e6 / kPings << " us, "
            << cpu_of_turns * 1e6 / kPings << " us of CPU\n";
}

}  // namespace millrace::node
