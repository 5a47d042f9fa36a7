#include "node/peer/loop_gate.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace millrace::node {

namespace {

void run_in_order(auto&& tasks) {
  for (Task& task : tasks) std::move(task)();
}

}  // namespace

LoopGate::Work LoopGate::run_locked(Task task) {
  if (open_) std::move(task)();
  return std::exchange(after_task_, {});
}

LoopGate::Work LoopGate::lock_and_run(Task task) {
  const MutexLock lock(running_);
  return run_locked(std::move(task));
}

void LoopGate::post(Task task) {
  ++posted_;
  loop_.post([self = shared_from_this(), task = std::move(task)]() mutable {
    auto work = self->lock_and_run(std::move(task));
    --self->posted_;
    run_in_order(work);
  });
}

void LoopGate::dispatch(Task task) {
  Work work;
  {
    const MutexLock lock(dispatching_);
    if (posted_ > 0 || !running_.try_lock()) return post(std::move(task));
    work = run_locked(std::move(task));
    running_.unlock();
  }
  run_in_order(work);
}

void LoopGate::run(Task task) {
  run_in_order(lock_and_run(std::move(task)));
}

void LoopGate::hold_back(absl::FunctionRef<void()> task) {
  const MutexLock lock(running_);
  task();
}

void LoopGate::close() {
  open_ = false;
  // On the loop the running task is the caller's own.
  if (loop_.is_current_thread()) return;
  const MutexLock lock(running_);
}

struct LoopTimer::Impl {
  Impl(Loop& loop, std::shared_ptr<LoopGate> gate) : timer(loop.context()), gate(std::move(gate)) {}

  boost::asio::steady_timer timer;
  std::shared_ptr<LoopGate> gate;
  std::uint64_t round = 0;  // an expiry that is on its way when the timer is started again is late
  Task task;
};

LoopTimer::LoopTimer(Loop& loop, std::shared_ptr<LoopGate> gate)
    : impl_(std::make_shared<Impl>(loop, std::move(gate))) {}

LoopTimer::~LoopTimer() {
  cancel();
}

void LoopTimer::start(Duration after, Task task) {
  impl_->task = std::move(task);
  impl_->timer.expires_after(after);
  impl_->timer.async_wait([weak = std::weak_ptr(impl_),
                           round = ++impl_->round](const boost::system::error_code& error) {
    const auto impl = weak.lock();
    if (error || !impl) return;
    impl->gate->run([impl, round] {
      if (impl->round == round && impl->task) std::move(std::exchange(impl->task, nullptr))();
    });
  });
}

void LoopTimer::cancel() {
  ++impl_->round;
  impl_->task = nullptr;
  impl_->timer.cancel();
}

}  // namespace millrace::node
