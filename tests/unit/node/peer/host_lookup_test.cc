#include "node/peer/host_lookup.h"

#include <algorithm>
#include <future>

#include "node/peer/constants.h"
#include "tests/support/catch.h"
#include "tests/unit/node/peer/names.h"
#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {
namespace {

/// A lookup on a loop of its own.
class Lookups {
 public:
  explicit Lookups(TestNames& names)
      : gate_(std::make_shared<LoopGate>(loop_)), hosts_(gate_, names.function()) {
    loop_.start();
  }
  ~Lookups() { gate_->close(); }

  std::future<Result<HostAddresses>> start(const std::string& host) {
    auto promise = std::make_shared<std::promise<Result<HostAddresses>>>();
    loop_.post([this, host, promise] {
      hosts_.start(host, [promise](const auto& found) { promise->set_value(found); });
    });
    return promise->get_future();
  }
  void close() {
    gate_->close();
    hosts_.close();
  }

 private:
  Loop loop_{"lookups"};
  std::shared_ptr<LoopGate> gate_;
  HostLookup hosts_;
};

}  // namespace

TEST_CASE("a name for which no name server answers holds up no other") {
  TestNames names;
  names.set("known.test", {"10.0.0.1", "fd00::1"});
  Lookups lookups(names);
  names.stop_answering("silent.test");
  auto silent = lookups.start("silent.test");
  REQUIRE(lookups.start("known.test").get().value() == HostAddresses{"10.0.0.1", "fd00::1"});
  REQUIRE(lookups.start("::1").get().value() == HostAddresses{"::1"});
  REQUIRE(silent.wait_for(std::chrono::seconds(0)) == std::future_status::timeout);
  names.answer_again();
  REQUIRE_ERROR(silent.get(), ErrorCode::kNotFound);
}

TEST_CASE("a name is asked for once at a time") {
  TestNames names;
  Lookups lookups(names);
  names.stop_answering("silent.test");
  auto first = lookups.start("silent.test");
  auto second = lookups.start("silent.test");
  REQUIRE_OK(lookups.start("::1").get());  // both have begun
  names.answer_again();
  REQUIRE_ERROR(first.get(), ErrorCode::kNotFound);
  REQUIRE_ERROR(second.get(), ErrorCode::kNotFound);
  REQUIRE(names.times_asked("silent.test") == 1);
}

TEST_CASE("a lookup that does not end holds up no stop") {
  TestNames names;
  names.stop_answering("silent.test");
  std::future<Result<HostAddresses>> silent;
  {
    Lookups lookups(names);
    silent = lookups.start("silent.test");
    REQUIRE_OK(lookups.start("::1").get());
    lookups.close();
  }
  REQUIRE_THROWS_AS(silent.get(), std::future_error);  // the callback was never called
}

TEST_CASE("names that are looked up at one time have a limit") {
  TestNames names;
  Lookups lookups(names);
  std::vector<std::future<Result<HostAddresses>>> all;
  for (std::size_t i = 0; i <= kHostLookupsMax; ++i) {
    const auto name = "silent-" + std::to_string(i);
    names.stop_answering(name);
    all.push_back(lookups.start(name));
  }
  REQUIRE_ERROR(all.back().get(), ErrorCode::kLimitReached);
  all.pop_back();
  names.answer_again();
  for (auto& each : all) REQUIRE_ERROR(each.get(), ErrorCode::kNotFound);
}

TEST_CASE("the system knows this machine") {
  const auto found = look_up_host("localhost").value();
  REQUIRE(std::all_of(found.begin(), found.end(),
                      [](const auto& host) { return host == "127.0.0.1" || host == "::1"; }));
}

TEST_CASE("a node is reached by its name while the lookup of another does not end") {
  TestNames names;
  names.set("b.test", {"127.0.0.1"});
  names.stop_answering("c.test");
  TestNode::Wish wish;
  wish.look_up_host = names.function();
  TestNode a(1, wish);
  TestNode b(2);
  a.dial(NodeId(3), {"c.test", 1});
  a.dial(b.id(), {"b.test", b.address().port});
  a.wait_for_connection();
  a.wait_for_refusal("a name server does not answer");
}

TEST_CASE("a node that comes back at another address is found there") {
  TestNames names;
  names.set("b.test", {"127.0.0.1"});
  TestNode::Wish wish;
  wish.look_up_host = names.function();
  TestNode a(1, wish);
  auto b = std::make_unique<TestNode>(2);
  const auto port = b->address().port;
  a.dial(b->id(), {"b.test", port});
  b->dial(a);
  a.wait_for_connection();
  b->wait_for_connection();
  REQUIRE_OK(a.ask(b->id(), "?").get());
  b->stop();

  TestNode::Wish moved;
  moved.host = "127.0.0.2";
  moved.port = port;
  moved.incarnation = 2;
  TestNode again(2, moved);
  names.set("b.test", {"127.0.0.2"});
  a.wait_for_connection(2);
  again.dial(a);
  again.wait_for_connection();
  REQUIRE_OK(a.ask(again.id(), "?").get());
}

TEST_CASE("nodes that know each other connect again while no name server answers") {
  TestNames names;
  names.set("b.test", {"127.0.0.1"});
  TestNode::Wish wish;
  wish.look_up_host = names.function();
  TestNode a(1, wish);
  auto b = std::make_unique<TestNode>(2);
  const auto port = b->address().port;
  a.dial(b->id(), {"b.test", port});
  a.wait_for_connection();
  names.stop_answering("b.test");
  b->stop();
  TestNode::Wish back;
  back.port = port;
  back.incarnation = 2;
  const TestNode again(2, back);
  a.wait_for_connection(2);
}

}  // namespace millrace::node
