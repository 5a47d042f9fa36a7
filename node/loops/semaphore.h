#pragma once

#include <semaphore.h>

#include <chrono>
#include <ctime>

namespace millrace::node {

/// Wakes a thread with two system calls in all; glibc's condition variable takes four or five, and
/// std::counting_semaphore yields in a loop before it sleeps. Waits may end early.
class Semaphore {
 public:
  Semaphore() { sem_init(&semaphore_, 0, 0); }
  ~Semaphore() { sem_destroy(&semaphore_); }
  Semaphore(const Semaphore&) = delete;
  Semaphore& operator=(const Semaphore&) = delete;

  void post() { sem_post(&semaphore_); }
  void wait() { sem_wait(&semaphore_); }
  void wait_until(std::chrono::steady_clock::time_point deadline) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(deadline);
    const timespec time{seconds.time_since_epoch().count(),
                        std::chrono::nanoseconds(deadline - seconds).count()};
    sem_clockwait(&semaphore_, CLOCK_MONOTONIC, &time);
  }

 private:
  sem_t semaphore_{};
};

}  // namespace millrace::node
