#include "tests/support/catch.h"
#include "tests/unit/node/kafka_listener/connection_bench.h"

namespace millrace::node::connection_test {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kLargeRequest = 256 << 10;

/// Has memory for three large requests, two prompt and two partial ones, and one such response.
struct Crowd {
  Crowd() {
    for (std::size_t i = 0; i < peers.size(); ++i) bench.connect(i, peers[i]);
  }
  void settle() {
    for (int round = 0; round < 2; ++round) {
      bench.set.resume_paused();
      for (FakePeer& peer : peers) bench.settle({&peer});
    }
  }
  void pass(std::chrono::seconds time) {
    for (settle(); time > 0s; --time) {
      bench.clock.elapsed += 1s;
      bench.set.sweep();
      settle();
    }
  }

  std::array<FakePeer, 10> peers;
  Bench bench{{}, 16 * kLargeRequest};
};

TEST_CASE("client memory: large requests wait in order, however long, and small ones pass") {
  Crowd crowd;
  auto& requests = crowd.bench.handler.requests;
  for (std::size_t i = 0; i < 9; ++i) crowd.peers[i].to_node = request(kProduce, kLargeRequest);
  crowd.peers[9].to_node = request(kProduce);
  crowd.pass(100s);
  REQUIRE(crowd.bench.pauses == 1);
  for (const std::uint64_t expected : {0, 1, 2, 3, 9, 4, 5, 6, 7, 8}) {
    REQUIRE(requests.size() <= 5);
    REQUIRE(requests.at(0).first.connection.value() == expected);
    crowd.bench.answer("ok");
    crowd.settle();
  }
  REQUIRE(crowd.bench.gone == 0);
  REQUIRE(crowd.bench.budget.used() == 0);
}

TEST_CASE("client memory: a sender that pauses loses its reservation, and can finish later") {
  Crowd crowd;
  const std::string frame = request(kProduce, 4 * kLargeRequest);
  crowd.peers[0].to_node = frame.substr(0, 50'000);
  crowd.peers[1].to_node = request(kProduce, 2 * kLargeRequest);
  crowd.settle();
  REQUIRE(crowd.bench.handler.requests.empty());
  crowd.pass(1s);
  REQUIRE(crowd.bench.handler.requests.size() == 1);
  crowd.peers[0].to_node = frame.substr(50'000);
  crowd.settle();
  REQUIRE(as_text(crowd.bench.handler.requests.at(1).second.view()) == frame.substr(4));
}

TEST_CASE("client memory: a stalled client is closed early only if others starve") {
  constexpr std::int16_t kMetadata = 3;
  Crowd crowd;
  const bool is_sender = GENERATE(true, false);
  crowd.peers[0].room = 0;
  crowd.peers[0].to_node = is_sender
                               ? request(kProduce, 4 * kLargeRequest).substr(0, 2 * kLargeRequest)
                               : request(kMetadata);
  crowd.settle();
  if (!is_sender) crowd.bench.answer(std::string(kLargeRequest, 'r'));
  crowd.pass(20s);
  REQUIRE_FALSE(crowd.peers[0].node_closed);
  crowd.peers[1].to_node = is_sender ? request(kProduce, 2 * kLargeRequest) : request(kMetadata);
  crowd.settle();
  REQUIRE(crowd.bench.handler.requests.empty());
  crowd.pass(2s);
  REQUIRE(crowd.peers[0].node_closed);
  REQUIRE(crowd.bench.handler.requests.size() == 1);
}

TEST_CASE("client memory: a prompt sender passes those that may be slow") {
  Crowd crowd;
  const std::string frame = request(kProduce, kLargeRequest);
  for (int round = 0; round < 3; ++round) {
    crowd.peers[0].to_node = frame;
    crowd.settle();
    REQUIRE(crowd.bench.handler.requests.size() == 1);
    crowd.bench.answer("ok");
    for (FakePeer& peer : std::span(crowd.peers).subspan(1))
      peer.to_node += round == 0 ? frame.substr(0, 200'000) : "x";
    crowd.settle();
  }
}

TEST_CASE("client memory: a request behind a waiting fetch reserves nothing") {
  Crowd crowd;
  crowd.peers[0].to_node = request(kFetch) + request(kProduce, kLargeRequest);
  crowd.pass(100s);
  REQUIRE(crowd.bench.budget.used() < 100);
  crowd.bench.answer("nothing");
  crowd.settle();
  REQUIRE(crowd.bench.handler.requests.at(0).second.size() == kLargeRequest);
}

TEST_CASE("client memory: a slow sender is not closed while others wait") {
  Crowd crowd;
  crowd.peers[0].to_node = request(kProduce, 8 * kLargeRequest).substr(0, 2 * kLargeRequest);
  crowd.peers[1].to_node = request(kProduce, 2 * kLargeRequest);
  for (int second = 0; second < 100; ++second) {
    crowd.peers[0].to_node += std::string(3'000, 'x');
    crowd.pass(1s);
  }
  REQUIRE(crowd.bench.gone == 0);
}

}  // namespace

}  // namespace millrace::node::connection_test
