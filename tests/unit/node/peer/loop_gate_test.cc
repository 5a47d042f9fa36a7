#include "node/peer/loop_gate.h"

#include <future>

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("a closed gate lets nothing through") {
  Loop loop("gate");
  const auto gate = std::make_shared<LoopGate>(loop);
  int ran = 0;
  gate->post([&] { ++ran; });
  loop.start();
  std::promise<void> started;
  std::promise<void> go_on;
  gate->post([&, wait = go_on.get_future()]() mutable {
    started.set_value();
    wait.wait();
    ++ran;
  });
  started.get_future().wait();
  gate->post([&] { ++ran; });  // behind the one that runs
  auto closed = std::async(std::launch::async, [&] { gate->close(); });
  go_on.set_value();
  closed.wait();
  const int then = ran;
  REQUIRE(then >= 2);
  gate->post([&] { ++ran; });
  std::promise<void> passed;
  loop.post([&] { passed.set_value(); });
  passed.get_future().wait();
  REQUIRE(ran == then);
}

TEST_CASE("an idle gate runs a dispatched task on the caller's thread, a closed one drops it") {
  Loop loop("gate");  // never started
  const auto gate = std::make_shared<LoopGate>(loop);
  int ran = 0;
  gate->dispatch([&] { ++ran; });
  REQUIRE(ran == 1);
  gate->close();
  gate->dispatch([&] { ++ran; });
  REQUIRE(ran == 1);
}

TEST_CASE("a dispatched task does not overtake a posted one") {
  Loop loop("gate");
  const auto gate = std::make_shared<LoopGate>(loop);
  std::string order;
  std::promise<void> done;
  gate->post([&] { order += "posted"; });
  gate->dispatch([&] {
    order += ", dispatched";
    done.set_value();
  });
  loop.start();
  done.get_future().wait();
  REQUIRE(order == "posted, dispatched");
}

TEST_CASE("a task that is dispatched while the loop runs one is posted, and the caller goes on") {
  Loop loop("gate");
  const auto gate = std::make_shared<LoopGate>(loop);
  loop.start();
  bool has_first_ended = false;
  std::promise<bool> came_after;
  loop.post([&] {
    gate->run([&] {
      std::thread([&] { gate->dispatch([&] { came_after.set_value(has_first_ended); }); }).join();
      has_first_ended = true;
    });
  });
  REQUIRE(came_after.get_future().get());
}

TEST_CASE("tasks that several threads dispatch run one at a time, without the loop") {
  constexpr int kTasksPerThread = 10'000;
  Loop loop("gate");  // never started
  const auto gate = std::make_shared<LoopGate>(loop);
  int ran = 0;
  const auto dispatch_all = [&] {
    for (int i = 0; i < kTasksPerThread; ++i) gate->dispatch([&] { ++ran; });
  };
  std::thread other(dispatch_all);
  dispatch_all();
  other.join();
  REQUIRE(ran == 2 * kTasksPerThread);
}

TEST_CASE("work after a task runs on the task's thread and does not hold the gate") {
  Loop loop("gate");
  const auto gate = std::make_shared<LoopGate>(loop);
  loop.start();
  std::string order;
  std::thread::id task_thread;
  std::promise<bool> ran_on_task_thread;
  Task task = [&] {
    task_thread = std::this_thread::get_id();
    gate->after_task([&] {
      std::thread([&] { gate->dispatch([&] { order += ", other task"; }); }).join();
      order += ", work";
      ran_on_task_thread.set_value(std::this_thread::get_id() == task_thread);
    });
    order += "task";
  };
  SECTION("dispatched") {
    gate->dispatch(std::move(task));
  }
  SECTION("posted") {
    gate->post(std::move(task));
  }
  REQUIRE(ran_on_task_thread.get_future().get());
  REQUIRE(order == "task, other task, work");
}

TEST_CASE("a gate may be closed by what runs behind it") {
  Loop loop("gate");
  const auto gate = std::make_shared<LoopGate>(loop);
  loop.start();
  std::promise<void> done;
  gate->post([&] {
    gate->close();
    done.set_value();
  });
  done.get_future().wait();
}

TEST_CASE("a timer runs once, and the newest start counts") {
  Loop loop("timer");
  const auto gate = std::make_shared<LoopGate>(loop);
  std::unique_ptr<LoopTimer> timer;
  std::promise<int> done;
  loop.start();
  loop.post([&] {
    timer = std::make_unique<LoopTimer>(loop, gate);
    timer->start(std::chrono::nanoseconds(1), [&] { done.set_value(1); });
    timer->start(std::chrono::milliseconds(1), [&] { done.set_value(2); });
  });
  REQUIRE(done.get_future().get() == 2);
  std::promise<void> cancelled;
  loop.post([&] {
    timer->start(std::chrono::nanoseconds(1), [] { std::abort(); });
    timer->cancel();
    timer = nullptr;
    cancelled.set_value();
  });
  cancelled.get_future().wait();
}

}  // namespace millrace::node
