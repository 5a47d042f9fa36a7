#include "node/console/password_logins.h"

#include "security/base64.h"
#include "tests/support/catch.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

struct QueuedTasks final : Executor {
  void post(Task task) override { tasks.push_back(std::move(task)); }
  void run() {
    for (Task& task : std::exchange(tasks, {})) std::move(task)();
  }
  std::vector<Task> tasks;
};

TEST_CASE("password logins: checks run one at a time, failures wait, and the queue is bounded") {
  ManualClock clock;
  QueuedTasks loop;
  QueuedTasks pool;
  QueuedTasks delayed;
  const Duration failure_delay = std::chrono::milliseconds(100);
  PasswordLogins logins({clock, loop, pool,
                         [&](Duration delay, Task task) {
                           REQUIRE(delay == failure_delay);
                           delayed.post(std::move(task));
                         },
                         "secret", failure_delay});
  std::vector<ErrorCode> errors;
  const auto log_in = [&](const std::string& encoded, const std::string& host = "10.0.0.1") {
    logins.check(encoded, host, {}, [&](const auto& user) { errors.push_back(user.error().code); });
  };
  for (std::size_t i = 0; i < 2; ++i) log_in(to_base64("ann:wrong"));
  for (std::size_t i = 2; i <= kPendingLoginsPerHostMax; ++i) log_in("not base64!");
  REQUIRE(errors == std::vector{ErrorCode::kLimitReached});
  for (std::size_t i = kPendingLoginsPerHostMax; i <= kPendingLoginsMax; ++i)
    log_in(to_base64(":"), "10.0.1." + std::to_string(i));
  REQUIRE(errors == std::vector(2, ErrorCode::kLimitReached));
  for (int i = 0; i < 2; ++i) {
    REQUIRE(pool.tasks.size() == 1);
    pool.run();
    loop.run();
  }
  errors.clear();
  delayed.run();
  REQUIRE(errors == std::vector(kPendingLoginsMax, ErrorCode::kPermission));
  REQUIRE(logins.counters().refused == kPendingLoginsMax);
  log_in(to_base64("ann:wrong"));
  REQUIRE(pool.tasks.size() == 1);
}

}  // namespace
}  // namespace millrace::node
