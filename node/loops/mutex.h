#pragma once

#include <absl/base/thread_annotations.h>

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace millrace::node {

/// std::mutex that clang's -Wthread-safety understands. Not absl::Mutex: the distribution's abseil
/// is built without ThreadSanitizer, which then cannot see that the mutex orders anything.
class ABSL_LOCKABLE Mutex {
 public:
  void lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { mutex_.lock(); }
  [[nodiscard]] bool try_lock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) { return mutex_.try_lock(); }
  void unlock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }

 private:
  friend class CondVar;
  std::mutex mutex_;
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : mutex_(mutex) {
    mutex_.lock();
  }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

/// Waits take the locked Mutex itself, and may end early. Not std::condition_variable_any, which
/// notifies under a lock of its own: the woken thread would block on that first.
class CondVar {
 public:
  void notify_one() { variable_.notify_one(); }
  void notify_all() { variable_.notify_all(); }

  void wait(Mutex& mutex) {
    std::unique_lock lock(mutex.mutex_, std::adopt_lock);
    variable_.wait(lock);
    lock.release();
  }
  std::cv_status wait_until(Mutex& mutex, std::chrono::steady_clock::time_point deadline) {
    std::unique_lock lock(mutex.mutex_, std::adopt_lock);
    const auto status = variable_.wait_until(lock, deadline);
    lock.release();
    return status;
  }
  std::cv_status wait_for(Mutex& mutex, std::chrono::steady_clock::duration time) {
    return wait_until(mutex, std::chrono::steady_clock::now() + time);
  }

 private:
  std::condition_variable variable_;
};

}  // namespace millrace::node
