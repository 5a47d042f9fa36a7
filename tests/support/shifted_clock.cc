// For LD_PRELOAD: adds MILLRACE_TEST_CLOCK_SHIFT_SECONDS to the wall clock of a single node. The
// nodes of a cluster cannot use it, because gRPC compares their deadlines with the real clock.
//
// libfaketime 0.9.10 cannot do this job. It also shifts absolute times of a monotonic timerfd,
// which Asio sets when a timer is already due, and all timers of that event loop then stop.
#include <chrono>
#include <cstdlib>
#include <ctime>

std::chrono::system_clock::time_point std::chrono::system_clock::now() noexcept {
  static const char* const text = std::getenv("MILLRACE_TEST_CLOCK_SHIFT_SECONDS");
  const seconds shift(text == nullptr ? 0 : std::strtoll(text, nullptr, 10));
  timespec real{};
  clock_gettime(CLOCK_REALTIME, &real);
  return time_point(seconds(real.tv_sec) + nanoseconds(real.tv_nsec) + shift);
}
