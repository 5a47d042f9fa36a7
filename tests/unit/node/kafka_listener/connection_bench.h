#pragma once

#include "node/kafka_listener/connection_set.h"
#include "tests/unit/node/kafka_listener/fake_stream.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node::connection_test {

/// Notes what it is asked, answers when the test says so.
class TestHandler final : public RequestHandler {
 public:
  void on_request(broker::RequestId id, const broker::RequestContext& context,
                  SharedBytes frame) override {
    principals.push_back(context.principal);
    quota = context.quota;
    on_each();
    requests.emplace_back(id, std::move(frame));
  }
  void on_connection_closed(broker::ConnectionId connection) override {
    closed.push_back(connection.value());
  }
  std::deque<std::pair<broker::RequestId, SharedBytes>> requests;
  std::function<void()> on_each = [] {};
  std::vector<std::string> principals;
  broker::ClientQuota* quota = nullptr;  // of the last request
  std::vector<std::uint64_t> closed;
};

inline std::string request(std::int16_t api_key, std::size_t bytes = 12) {
  std::string frame(4 + bytes, 'x');
  store_be<std::int32_t>(reinterpret_cast<std::uint8_t*>(frame.data()),
                         static_cast<std::int32_t>(bytes));
  store_be<std::int16_t>(reinterpret_cast<std::uint8_t*>(frame.data()) + 4, api_key);
  return frame;
}
inline constexpr std::int16_t kProduce = 0;
inline constexpr std::int16_t kFetch = 1;

/// A ConnectionSet with a manual clock, whose requests the test responds to.
struct Bench {
  explicit Bench(ConnectionLimits limits = {}, std::uint64_t memory = 1 << 30)
      : budget(memory),
        set(clock, limits, {std::make_shared<BlockPool>(1 << 20), budget, quotas}, handler,
            {.later = [this](Task task) { tasks.push_back(std::move(task)); },
             .paused = [this] { ++pauses; },
             .throttled = [this](MonotonicTime when) { throttle_timer = when; }}) {}

  void connect(std::uint64_t id, FakePeer& peer, bool is_authenticated = true) {
    broker::RequestContext context;
    context.is_authenticated = is_authenticated;
    set.add(broker::ConnectionId(id), std::make_unique<FakeStream>(peer), std::move(context),
            [this] { ++gone; });
  }
  /// Lets everything happen that is due.
  void settle(std::initializer_list<FakePeer*> peers) {
    do {
      for (auto& task : std::exchange(tasks, {})) std::move(task)();
      for (auto* peer : peers) peer->run();
    } while (!tasks.empty());
  }
  void answer(std::string_view text) {
    const auto id = handler.requests.front().first;
    handler.requests.pop_front();
    set.reply(id, {.frame = BytesChain(SharedBytes::copy_of(as_bytes(text)))});
  }

  ManualClock clock;
  TestHandler handler;
  std::vector<Task> tasks;
  int pauses = 0;
  int gone = 0;
  ClientMemory budget;
  std::shared_ptr<ClientQuotas> quotas = std::make_shared<ClientQuotas>();
  std::optional<MonotonicTime> throttle_timer;
  ConnectionSet set;
};

}  // namespace millrace::node::connection_test
