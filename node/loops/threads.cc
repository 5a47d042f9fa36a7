#include "node/loops/threads.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <ctime>

namespace millrace::node {

namespace {
constexpr int kRaisedNice = -5;
constexpr int kLoweredNice = 10;
// Of linux/ioprio.h, which not every system has: the lowest of the eight levels of "best effort".
constexpr int kIoPriorityOfThread = 1;  // IOPRIO_WHO_PROCESS
constexpr int kLowestIoPriority = (2 << 13) | 7;
constexpr std::size_t kThreadNameBytesMax = 15;  // Linux: TASK_COMM_LEN without the final zero
}  // namespace

void name_this_thread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, kThreadNameBytesMax).c_str());
}

double cpu_seconds_of_this_thread() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

void block_signals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

void lower_priority_of_this_thread() {
  const auto thread = syscall(SYS_gettid);
  static_cast<void>(setpriority(PRIO_PROCESS, static_cast<id_t>(thread), kLoweredNice));
  static_cast<void>(syscall(SYS_ioprio_set, kIoPriorityOfThread, thread, kLowestIoPriority));
}

void stop_preempting_on_wakeup() {
  if (sched_getscheduler(0) != SCHED_OTHER) return;  // the operator has chosen a policy
  const sched_param no_priority{};
  static_cast<void>(sched_setscheduler(0, SCHED_BATCH, &no_priority));
}

bool raise_priority_of_this_thread() {
  // On Linux the nice value belongs to a thread, named by its kernel id.
  return setpriority(PRIO_PROCESS, static_cast<id_t>(syscall(SYS_gettid)), kRaisedNice) == 0;
}

}  // namespace millrace::node
