#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include <atomic>
#include <memory>

#include "base/clock.h"
#include "node/loops/loop.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// The way onto a loop for callbacks that may still come when their owner is gone: tasks run until
/// the gate is closed and are dropped afterwards.
///
/// Any thread. Shared by everything that may call back.
class LoopGate : public std::enable_shared_from_this<LoopGate> {
 public:
  explicit LoopGate(Loop& loop) : loop_(loop) {}

  void post(Task task);
  /// Runs `task` on the calling thread, which saves waking the loop, after any task that another
  /// thread is dispatching. Acts as post() while the loop runs a task or has one waiting. So tasks
  /// still run one at a time, and those of one thread in order. Requires: not from a task of the
  /// gate; `task` is short, and touches only what the gate guards.
  void dispatch(Task task);
  /// Runs `work` on this thread as soon as the current task has ended, outside the gate: other
  /// tasks may run meanwhile, and close() does not wait for it. Requires: from a task of the gate.
  void after_task(Task work) { after_task_.push_back(std::move(work)); }
  /// Requires: on the loop.
  void run(Task task);
  /// Runs `task` here, and none of the others meanwhile: the loop waits. For starting up;
  /// `task` does not call after_task().
  void hold_back(absl::FunctionRef<void()> task);
  /// When it returns no task runs and none will, except the one that called it. Requires: not from
  /// a dispatched task.
  void close();
  [[nodiscard]] bool is_open() const { return open_; }

 private:
  using Work = absl::InlinedVector<Task, 2>;

  /// Returns what the task has passed to after_task(). Requires: `running_` is held.
  Work run_locked(Task task);
  Work lock_and_run(Task task);

  Loop& loop_;
  std::atomic<bool> open_{true};
  std::atomic<std::size_t> posted_{0};  // tasks that have not finished
  /// Held during dispatch(). A caller waits for other callers, but never for the loop, whose tasks
  /// may take long.
  Mutex dispatching_;
  Mutex running_;  // held while a task runs; guards the next member
  Work after_task_;
};

/// One moment in the future, on a loop. Starting again forgets the earlier moment.
///
/// Owner: an object behind the gate; only in its tasks.
class LoopTimer {
 public:
  LoopTimer(Loop& loop, std::shared_ptr<LoopGate> gate);
  ~LoopTimer();

  void start(Duration after, Task task);
  void cancel();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace millrace::node
