#include "node/kafka_listener/connection_set.h"

#include "tests/support/catch.h"
#include "tests/unit/node/kafka_listener/connection_bench.h"

namespace millrace::node::connection_test {

using namespace std::chrono_literals;

TEST_CASE("several requests are in flight and answered in order") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  peer.to_node = request(kProduce) + request(kProduce) + request(kProduce);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 3);
  std::swap(bench.handler.requests[0], bench.handler.requests[1]);
  bench.answer("second");
  bench.settle({&peer});
  REQUIRE(peer.from_node.empty());
  bench.answer("first");
  bench.settle({&peer});
  using namespace std::string_literals;
  REQUIRE(peer.from_node == "\0\0\0\5first\0\0\0\6second"s);
}

TEST_CASE("a connection does not hand over more than its limit of requests") {
  FakePeer peer;
  Bench bench({.in_flight_requests_max = 4});
  bench.connect(1, peer);
  for (int i = 0; i < 3000; ++i) peer.to_node += request(kProduce, 100);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 4);
  REQUIRE(peer.to_node.size() > 200'000);  // what does not fit stays with the client
  REQUIRE_FALSE(peer.wants_read);
  int answered = 0;
  while (!bench.handler.requests.empty()) {
    bench.answer("ok");
    ++answered;
    bench.settle({&peer});
    REQUIRE(bench.handler.requests.size() <= 4);
  }
  REQUIRE(answered == 3000);
  REQUIRE(peer.wants_read);
}

TEST_CASE("request bytes in flight are limited, but one request always passes") {
  FakePeer peer;
  Bench bench({.in_flight_bytes_max = 1000});
  bench.connect(1, peer);
  peer.to_node = request(kProduce, 5000) + request(kProduce, 10) + request(kProduce, 10);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 1);
  bench.answer("ok");
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 2);
}

TEST_CASE("a fetch waits until nothing else is in flight") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  peer.to_node = request(kFetch) + request(kFetch) + request(kProduce);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 1);
  bench.answer("data");
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 1);
}

TEST_CASE("a request waits for the responses to the earlier ones of its connection") {
  constexpr std::int16_t kOffsetCommit = 8;
  constexpr std::int16_t kOffsetFetch = 9;
  constexpr std::int16_t kJoinGroup = 11;
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  for (const std::int16_t api : {kProduce, kProduce, kOffsetCommit, kOffsetCommit, kOffsetCommit,
                                 kOffsetFetch, kJoinGroup, kJoinGroup, kProduce})
    peer.to_node += request(api);
  std::vector<std::size_t> together;
  for (bench.settle({&peer}); !bench.handler.requests.empty();) {
    together.push_back(bench.handler.requests.size());
    for (std::size_t left = together.back(); left > 0; --left) {
      REQUIRE(bench.handler.requests.size() == left);
      bench.answer("ok");
      bench.settle({&peer});
    }
  }
  REQUIRE(together == std::vector<std::size_t>{2, 3, 1, 1, 1, 1});
}

TEST_CASE("a client that does not read its replies gets no more, and is closed after a while") {
  FakePeer peer;
  Bench bench({.in_flight_bytes_max = 1000});
  bench.connect(1, peer);
  peer.room = 10;
  for (int i = 0; i < 10; ++i) peer.to_node += request(kProduce);
  bench.settle({&peer});
  bench.answer(std::string(5000, 'r'));
  bench.settle({&peer});
  REQUIRE(peer.from_node.size() == 10);
  peer.to_node += request(kProduce);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 9);
  REQUIRE(bench.budget.used() > 4990);

  bench.clock.elapsed += 29s;
  bench.set.sweep();
  REQUIRE_FALSE(peer.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(peer.node_closed);
  bench.settle({&peer});
  REQUIRE(bench.gone == 1);
  REQUIRE(bench.set.error_count() == 1);
  bench.handler.requests.clear();
  REQUIRE(bench.budget.used() == 0);
}

TEST_CASE("finished responses are written before a later request closes the connection") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  peer.to_node = request(kProduce) + request(kProduce);
  bench.settle({&peer});
  bench.answer("acknowledged");
  bench.set.reply(bench.handler.requests.front().first, {.kind = broker::Reply::Kind::kClose});
  bench.settle({&peer});
  REQUIRE(peer.node_closed);
  REQUIRE(peer.from_node.ends_with("acknowledged"));
}

TEST_CASE("a slow reader that keeps up a minimum is left alone") {
  FakePeer peer;
  Bench bench({.progress_timeout = 10s, .progress_bytes_min = 100});
  bench.connect(1, peer);
  peer.room = 0;
  peer.to_node = request(kProduce);
  bench.settle({&peer});
  bench.answer(std::string(5000, 'r'));
  for (int i = 0; i < 5; ++i) {
    peer.room = 100;
    bench.settle({&peer});
    bench.clock.elapsed += 10s;
    bench.set.sweep();
    REQUIRE_FALSE(peer.node_closed);
  }
  peer.room = 99;
  bench.settle({&peer});
  bench.clock.elapsed += 10s;
  bench.set.sweep();
  REQUIRE(peer.node_closed);
}

TEST_CASE("half a request that does not go on is closed, however it drips") {
  FakePeer silent;
  FakePeer dripping;
  Bench bench;
  bench.connect(1, silent);
  bench.connect(2, dripping);
  const auto whole = request(kProduce, 1000);
  silent.to_node = whole.substr(0, 2);
  dripping.to_node = whole.substr(0, 50);
  bench.settle({&silent, &dripping});
  for (int i = 0; i < 29; ++i) {
    bench.clock.elapsed += 1s;
    dripping.to_node = "x";
    bench.settle({&dripping});
    bench.set.sweep();
  }
  REQUIRE_FALSE(silent.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(silent.node_closed);
  REQUIRE(dripping.node_closed);
}

TEST_CASE("a client is not blamed for time in which the node did not read") {
  FakePeer peer;
  Bench bench({.in_flight_requests_max = 1});
  bench.connect(1, peer);
  peer.to_node = request(kProduce) + request(kProduce) + request(kProduce, 500).substr(0, 100);
  bench.settle({&peer});
  bench.clock.elapsed += 10min;
  bench.set.sweep();
  REQUIRE_FALSE(peer.node_closed);
  bench.answer("ok");
  bench.settle({&peer});
  bench.answer("ok");
  bench.settle({&peer});
  bench.clock.elapsed += 29s;
  bench.set.sweep();
  REQUIRE_FALSE(peer.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(peer.node_closed);
}

TEST_CASE("an idle connection is closed without a complaint, a pending request is not idle") {
  FakePeer idle;
  FakePeer pending;
  Bench bench({.idle_timeout = 60s});
  bench.connect(1, idle);
  bench.connect(2, pending);
  pending.to_node = request(kFetch);
  bench.settle({&idle, &pending});
  bench.clock.elapsed += 59s;
  bench.set.sweep();
  REQUIRE_FALSE(idle.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(idle.node_closed);
  REQUIRE_FALSE(pending.node_closed);
  REQUIRE(bench.set.error_count() == 0);
  REQUIRE(bench.handler.closed == std::vector<std::uint64_t>{1});
}

TEST_CASE("connections.max.idle.ms: negative and very long times are never over") {
  REQUIRE(idle_timeout_of(60'000) == 60s);
  for (const std::int64_t never : {std::int64_t{-1}, INT64_MIN, INT64_MAX}) {
    FakePeer idle;
    Bench bench({.idle_timeout = idle_timeout_of(never)});
    bench.connect(1, idle);
    bench.settle({&idle});
    bench.clock.elapsed += 24h * 365;
    bench.set.sweep();
    REQUIRE_FALSE(idle.node_closed);
  }
}

TEST_CASE("before authentication a request may have 64 KiB") {
  FakePeer small;
  FakePeer large;
  Bench bench;
  bench.connect(1, small, false);
  bench.connect(2, large, false);
  small.to_node = request(18, 64 << 10);
  large.to_node = request(18, (64 << 10) + 1).substr(0, 100);
  bench.settle({&small, &large});
  REQUIRE(bench.handler.requests.size() == 1);
  REQUIRE_FALSE(small.node_closed);
  REQUIRE(large.node_closed);
}

TEST_CASE("before authentication requests come one at a time, and may be shorter than a header") {
  using namespace std::string_literals;
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer, false);
  peer.to_node = "\0\0\0\3abc"s + "\0\0\0\0"s + request(kProduce) + request(kProduce);
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 1);
  REQUIRE(as_text(bench.handler.requests.front().second.view()) == "abc");
  bench.answer("");
  bench.settle({&peer});
  REQUIRE(peer.from_node == "\0\0\0\0"s);
  REQUIRE(bench.handler.requests.size() == 1);
  REQUIRE(bench.handler.requests.front().second.empty());
  const auto id = bench.handler.requests.front().first;
  bench.handler.requests.clear();
  bench.set.reply(id, {.kind = broker::Reply::Kind::kNone, .principal = "User:ann"});
  bench.settle({&peer});
  REQUIRE(bench.handler.requests.size() == 2);
  REQUIRE(bench.handler.principals ==
          std::vector<std::string>{"User:ANONYMOUS", "User:ANONYMOUS", "User:ann", "User:ann"});
  peer.to_node = "\0\0\0\3abc"s;  // is no request any more
  bench.settle({&peer});
  REQUIRE(peer.node_closed);
}

TEST_CASE("a client that does not log in is closed after a while, whatever it sends") {
  FakePeer silent;
  FakePeer busy;
  FakePeer ready;
  Bench bench({.login_timeout = 30s});
  bench.connect(1, silent, false);
  bench.connect(2, busy, false);
  bench.connect(3, ready);
  for (int i = 0; i < 29; ++i) {
    bench.clock.elapsed += 1s;
    busy.to_node = request(kProduce);
    bench.settle({&silent, &busy, &ready});
    bench.answer("go on");
    bench.set.sweep();
  }
  REQUIRE_FALSE(silent.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(silent.node_closed);
  REQUIRE(busy.node_closed);
  REQUIRE_FALSE(ready.node_closed);
}

TEST_CASE("a last reply with a reason closes the connection at once, and counts as an error") {
  FakePeer peer;
  Bench bench({.farewell_timeout = 1s});
  bench.connect(1, peer, false);
  peer.to_node = request(kProduce);
  bench.settle({&peer});
  bench.set.reply(bench.handler.requests.front().first,
                  {.frame = BytesChain(SharedBytes::copy_of(as_bytes("no"))),
                   .reason = "cut off",
                   .is_last = true});
  bench.settle({&peer});
  REQUIRE(peer.from_node.substr(4) == "no");
  REQUIRE(peer.node_closed);
  REQUIRE(bench.set.error_count() == 1);
}

TEST_CASE("after a last reply the client has its time to read it and to close") {
  FakePeer polite;
  FakePeer stubborn;
  Bench bench({.farewell_timeout = 1s});
  bench.connect(1, polite, false);
  bench.connect(2, stubborn, false);
  for (auto* const peer : {&polite, &stubborn}) {
    peer->to_node = request(kProduce) + request(kProduce);
    bench.settle({peer});
    const auto id = bench.handler.requests.front().first;
    bench.handler.requests.clear();
    bench.set.reply(id,
                    {.frame = BytesChain(SharedBytes::copy_of(as_bytes("no"))), .is_last = true});
    bench.settle({peer});
    REQUIRE(peer->from_node.substr(4) == "no");
    REQUIRE_FALSE(peer->node_closed);
    peer->to_node = request(kProduce);
    bench.settle({peer});
    REQUIRE(peer->to_node.empty());  // unread input would reset the connection
    REQUIRE(bench.handler.requests.empty());
  }
  polite.finished = true;
  bench.settle({&polite});
  REQUIRE(polite.node_closed);
  bench.clock.elapsed += 1s;
  bench.set.sweep();
  REQUIRE(stubborn.node_closed);
  REQUIRE(bench.set.error_count() == 0);
}

TEST_CASE("a last reply without content closes at once") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer, false);
  peer.to_node = request(kProduce);
  bench.settle({&peer});
  bench.set.reply(bench.handler.requests.front().first,
                  {.kind = broker::Reply::Kind::kNone, .is_last = true});
  bench.settle({&peer});
  REQUIRE(peer.node_closed);
  REQUIRE(peer.from_node.empty());
}

TEST_CASE("garbage closes the connection and disturbs no other") {
  FakePeer bad;
  FakePeer good;
  Bench bench;
  bench.connect(1, bad);
  bench.connect(2, good);
  bad.to_node = "GET / HTTP/1.1\r\n\r\n";
  good.to_node = request(kProduce);
  bench.settle({&bad, &good});
  REQUIRE(bad.node_closed);
  REQUIRE(bench.set.error_count() == 1);
  bench.answer("fine");
  bench.settle({&bad, &good});
  REQUIRE(good.from_node.substr(4) == "fine");
}

TEST_CASE("the end of the stream between requests is no error, inside one it is") {
  FakePeer polite;
  FakePeer rude;
  FakePeer reset;
  Bench bench;
  bench.connect(1, polite);
  bench.connect(2, rude);
  bench.connect(3, reset);
  rude.to_node = "\0\0";
  polite.finished = rude.finished = true;
  reset.reset = true;
  rude.to_node = request(kProduce).substr(0, 7);
  bench.settle({&polite, &rude, &reset});
  REQUIRE(bench.gone == 3);
  REQUIRE(bench.set.error_count() == 1);
  REQUIRE(bench.set.connection_count() == 0);
}

TEST_CASE("replies to a connection that is gone are dropped") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  peer.to_node = request(kProduce);
  bench.settle({&peer});
  peer.finished = true;
  bench.settle({&peer});
  bench.answer("too late");
  bench.settle({&peer});
  REQUIRE(peer.from_node.empty());
  REQUIRE(bench.budget.used() == 0);
}

TEST_CASE("a reply that closes takes the connection down with its reason") {
  FakePeer peer;
  Bench bench;
  bench.connect(1, peer);
  peer.to_node = request(kProduce);
  bench.settle({&peer});
  bench.set.reply(bench.handler.requests.front().first,
                  {.kind = broker::Reply::Kind::kClose, .frame = {}, .reason = "not a request"});
  bench.settle({&peer});
  REQUIRE(peer.node_closed);
  REQUIRE(bench.set.error_count() == 1);
}

TEST_CASE("drain answers what is in flight, takes nothing new, and closes") {
  FakePeer busy;
  FakePeer idle;
  Bench bench({.in_flight_requests_max = 1});
  bench.connect(1, busy);
  bench.connect(2, idle);
  busy.to_node = request(kProduce) + request(kProduce);
  bench.settle({&busy, &idle});
  bench.set.drain();
  bench.settle({&busy, &idle});
  REQUIRE(idle.node_closed);
  REQUIRE_FALSE(busy.node_closed);
  bench.answer("last");
  bench.settle({&busy, &idle});
  REQUIRE(busy.from_node.substr(4) == "last");
  REQUIRE(busy.node_closed);
  REQUIRE(bench.handler.requests.empty());
  REQUIRE(bench.set.error_count() == 0);
}

}  // namespace millrace::node::connection_test
