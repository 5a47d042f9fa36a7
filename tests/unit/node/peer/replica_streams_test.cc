#include "node/peer/replica_streams.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <iostream>

#include "node/peer/constants.h"
#include "tests/support/relay.h"
#include "tests/unit/node/peer/replica_node.h"

namespace millrace::node {
namespace {

constexpr ReplicaStreamId leader(std::int32_t node) {
  return {NodeId(node), true};
}
constexpr ReplicaStreamId follower(std::int32_t node) {
  return {NodeId(node), false};
}

TestNode::Wish with(std::uint8_t incarnation, std::uint16_t port = 0) {
  TestNode::Wish wish;
  wish.incarnation = incarnation;
  wish.port = port;
  return wish;
}

}  // namespace

TEST_CASE("two nodes have two streams, and each carries frames both ways in order") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  introduce({&a, &b});
  StreamStory wanted{"connected"};
  a.wait_for(leader(2), wanted);
  a.wait_for(follower(2), wanted);
  for (int i = 0; i < 300; ++i) {
    wanted.push_back("frame " + std::to_string(i));
    a.send(leader(2), wanted.back());
    a.send(follower(2), wanted.back());
    b.send(leader(1), wanted.back());
    b.send(follower(1), wanted.back());
  }
  a.wait_for(leader(2), wanted);
  a.wait_for(follower(2), wanted);
  b.wait_for(leader(1), wanted);
  b.wait_for(follower(1), wanted);
}

TEST_CASE("three nodes replicate from each other") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  ReplicaNode c(3);
  introduce({&a, &b, &c});
  for (auto* node : {&a, &b, &c}) {
    for (std::int32_t other = 1; other <= 3; ++other) {
      if (node->id() == NodeId(other)) continue;
      node->wait_for(leader(other), {"connected"});
      node->wait_for(follower(other), {"connected"});
    }
  }
  a.send(follower(3), "for 3");
  c.wait_for(leader(1), {"connected", "for 3"});
  REQUIRE(b.story(leader(1)).size() == 1);
}

TEST_CASE("a frame larger than any of the quorum arrives in one piece") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  introduce({&a, &b});
  const auto large = SharedBytes::own(std::vector<std::uint8_t>(kFrameBytesMax + (8 << 20), 7));
  a.wait_for(follower(2), {"connected"});
  a.send(follower(2), large);
  b.wait_for(leader(1), {"connected", std::to_string(large.size())});
}

TEST_CASE("a node that comes back as another process takes the place of the one before") {
  ReplicaNode a(1);
  auto b = std::make_unique<ReplicaNode>(2, with(1));
  introduce({&a, b.get()});
  a.wait_for(leader(2), {"connected"});
  a.wait_for(follower(2), {"connected"});
  const auto port = b->address().port;
  b = nullptr;
  a.wait_for(leader(2), {"connected", "lost"});
  a.wait_for(follower(2), {"connected", "lost"});
  b = std::make_unique<ReplicaNode>(2, with(2, port));
  b->know({&a});
  // This node's metadata still names the peer's previous process.
  b->wait_until("it is refused", [&] { return b->counters().failed_out > 0; });
  REQUIRE(a.story(follower(2)).size() == 2);
  a.know({b.get()});
  a.wait_for(leader(2), {"connected", "lost", "connected"});
  a.wait_for(follower(2), {"connected", "lost", "connected"});
}

TEST_CASE("streams end when the metadata names another process, or the node no more") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  introduce({&a, &b});
  a.wait_for(follower(2), {"connected"});
  a.wait_for(leader(2), {"connected"});
  SECTION("another process") {
    a.know({{b.id(), {b.address(), IncarnationId(Uuid({9}))}}});
  }
  SECTION("no more") {
    a.know(std::map<NodeId, RegisteredNode>());
  }
  REQUIRE(a.story(follower(2)) == StreamStory{"connected", "lost"});
  REQUIRE(a.story(leader(2)) == StreamStory{"connected", "lost"});
  b.wait_until("it lost both",
               [&] { return b.story(leader(1)).size() >= 2 && b.story(follower(1)).size() >= 2; });
}

TEST_CASE("a node at a new address is reached there") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  const sim::Relay other_way({.server_port = b.address().port});
  introduce({&a, &b});
  a.wait_for(leader(2), {"connected"});
  a.know({{b.id(), b.registered_at(other_way.port())}});
  a.wait_for(leader(2), {"connected", "lost", "connected"});
}

TEST_CASE("nodes of two clusters do not replicate") {
  auto wish = with(1);
  wish.cluster_id = Uuid{{8}};
  ReplicaNode a(1);
  ReplicaNode b(2, wish);
  introduce({&a, &b});
  a.wait_until("both refused",
               [&] { return a.counters().refused_here > 0 && b.counters().refused_here > 0; });
  REQUIRE(a.story(leader(2)).empty());
  REQUIRE(a.story(follower(2)).empty());
}

TEST_CASE("a node that has no streams yet is asked again") {
  ReplicaNode a(1);
  auto not_yet = std::make_unique<TestNode>(2);
  const auto port = not_yet->address().port;
  a.know({{NodeId(2), {not_yet->address(), IncarnationId(Uuid({1}))}}});
  a.wait_until("it is turned away", [&] { return a.counters().failed_out > 1; });
  not_yet = nullptr;
  ReplicaNode b(2, with(1, port));
  b.know({&a});
  a.wait_for(leader(2), {"connected"});
}

TEST_CASE("a release without the method is asked again and again, and nothing else happens") {
  grpc::CallbackGenericService knows_nothing;
  grpc::ServerBuilder builder;
  builder.RegisterCallbackGenericService(&knows_nothing);
  int port = 0;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto old = builder.BuildAndStart();
  REQUIRE(old != nullptr);
  ReplicaNode a(1);
  a.know(
      {{NodeId(2), {{"127.0.0.1", static_cast<std::uint16_t>(port)}, IncarnationId(Uuid({1}))}}});
  a.wait_until("it failed some times",
               [&] { return a.counters().failed_out > static_cast<unsigned>(kQuietFailures); });
  REQUIRE(a.story(leader(2)).empty());
}

TEST_CASE("a node that is frozen is noticed, idle or amid a frame") {
  const bool is_busy = GENERATE(false, true);
  INFO("busy: " << is_busy);
  ReplicaNode a(1);
  ReplicaNode b(2);
  sim::Relay relay({.server_port = b.address().port});
  b.know({&a});
  a.know({{b.id(), b.registered_at(relay.port())}});
  a.wait_for(leader(2), {"connected"});
  b.wait_for(follower(1), {"connected"});
  relay.freeze();
  const auto frozen = std::chrono::steady_clock::now();
  if (is_busy) {
    const auto large = SharedBytes::own(std::vector<std::uint8_t>(32 << 20));
    a.send(leader(2), large);
    b.send(follower(1), large);
  }
  a.wait_until("the leader is lost", [&] { return a.story(leader(2)).size() >= 2; });
  b.wait_until("the follower is lost", [&] { return b.story(follower(1)).size() >= 2; });
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - frozen;
  // A ping each second, two seconds for its answer, and time for a busy machine.
  REQUIRE(took.count() < 6);
  std::cout << "frozen" << (is_busy ? ", busy: " : ", idle: ") << took.count() << " s\n";
}

TEST_CASE("a leader sends a frame of 1 MiB without waiting for the follower's window update") {
  ReplicaNode a(1);
  ReplicaNode b(2);
  sim::Relay relay({.server_port = b.address().port});
  b.know({&a});
  a.know({{b.id(), b.registered_at(relay.port())}});
  a.wait_for(leader(2), {"connected"});
  b.wait_for(follower(1), {"connected"});
  const auto frame = SharedBytes::own(std::vector<std::uint8_t>(1 << 20));
  StreamStory wanted{"connected"};
  const auto send_frame = [&] {
    b.send(follower(1), frame);
    wanted.push_back(std::to_string(frame.size()));
    a.wait_for(leader(2), wanted);
  };
  for (int warm_up = 0; warm_up < 16; ++warm_up) send_frame();
  // The follower's window updates precede this frame on the connection.
  a.send(leader(2), "ack");
  b.wait_for(follower(1), {"connected", "ack"});

  relay.withhold(sim::Relay::Direction::kToServer);
  send_frame();
}

}  // namespace millrace::node
