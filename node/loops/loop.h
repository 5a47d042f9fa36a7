#pragma once

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/executor.h"
#include "node/loops/mailbox.h"

namespace boost::asio {
class io_context;
}

namespace millrace::node {

/// One event loop: an Asio context and the thread that runs it. Everything that lives on a loop is
/// touched only by this thread; others post tasks.
///
/// Owner: the assembly. Any thread may call post(); the rest is for the owner or the loop's thread.
/// 1. Tasks of one poster run in the order posted; a burst of posts costs one wake-up.
/// 2. After stop() returned, no task runs any more; those left are destroyed on the owner's thread.
class Loop final : public Executor {
 public:
  explicit Loop(std::string name);
  ~Loop() override;

  /// `prologue` runs on the new thread before anything else.
  void start(Task prologue = nullptr);
  void post(Task task) override;
  /// Like post(), but the task waits for the next post() or run_posted(). Any thread.
  void post_without_wakeup(Task task) { mailbox_.push_without_wakeup(std::move(task)); }
  /// Runs the tasks that have been posted. Requires: in a handler of context(), not in a task.
  void run_posted();
  /// Runs `task` after the tasks or socket events that the loop is working through. After tasks it
  /// saves the poll that Asio makes before each further handler. Requires: on the loop.
  void at_end_of_turn(Task task);
  /// Ends the thread after the handler that is running, and joins it. Idempotent.
  void stop();

  [[nodiscard]] bool is_current_thread() const;
  [[nodiscard]] const std::string& name() const { return name_; }
  /// For objects that live on this loop.
  [[nodiscard]] boost::asio::io_context& context() { return *context_; }

 private:
  void run(Task prologue);
  void end_turn();

  const std::string name_;
  std::unique_ptr<boost::asio::io_context> context_;
  Mailbox mailbox_;
  std::vector<Task> end_of_turn_;
  std::vector<Task> running_;  // empty between turns
  bool will_end_turn_ = false;
  std::thread thread_;
};

}  // namespace millrace::node
