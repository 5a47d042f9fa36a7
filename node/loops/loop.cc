#include "node/loops/loop.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/check.h"
#include "base/reused_vector.h"
#include "node/loops/threads.h"

namespace millrace::node {
namespace {

void run_and_clear(std::vector<Task>& tasks) {
  constexpr std::size_t kKeptTasksMax = 1'024;
  for (Task& task : tasks) std::move(task)();
  clear_keeping(tasks, kKeptTasksMax);
}

}  // namespace

Loop::Loop(std::string name)
    : name_(std::move(name)), context_(std::make_unique<boost::asio::io_context>(1)) {}

Loop::~Loop() {
  stop();
}

void Loop::start(Task prologue) {
  CHECK(!thread_.joinable());
  thread_ =
      std::thread([this, prologue = std::move(prologue)]() mutable { run(std::move(prologue)); });
}

void Loop::run(Task prologue) {
  name_this_thread(name_);
  block_signals();
  if (prologue) std::move(prologue)();
  const auto keep_running = boost::asio::make_work_guard(*context_);
  context_->run();
}

void Loop::post(Task task) {
  if (mailbox_.push(std::move(task))) boost::asio::post(*context_, [this] { run_posted(); });
}

void Loop::run_posted() {
  will_end_turn_ = true;
  // A stop asked for by one of the tasks still lets the others of the burst run: they were posted
  // before, and whoever posted them cannot know.
  running_ = mailbox_.take(std::move(running_));
  run_and_clear(running_);
  end_turn();
}

void Loop::at_end_of_turn(Task task) {
  end_of_turn_.push_back(std::move(task));
  if (!std::exchange(will_end_turn_, true)) boost::asio::post(*context_, [this] { end_turn(); });
}

void Loop::end_turn() {
  // Enough for a request to reach its partition and for the response to leave. Without a limit,
  // tasks that add tasks would starve the sockets.
  constexpr int kPassesMax = 3;
  will_end_turn_ = true;
  for (int pass = 0; pass < kPassesMax && !end_of_turn_.empty(); ++pass) {
    running_.swap(end_of_turn_);
    run_and_clear(running_);
  }
  will_end_turn_ = !end_of_turn_.empty();
  if (will_end_turn_) boost::asio::post(*context_, [this] { end_turn(); });
}

void Loop::stop() {
  CHECK(!is_current_thread());
  if (!thread_.joinable()) return;
  context_->stop();
  thread_.join();
  static_cast<void>(mailbox_.take());
  end_of_turn_.clear();
}

bool Loop::is_current_thread() const {
  return thread_.get_id() == std::this_thread::get_id();
}

}  // namespace millrace::node
