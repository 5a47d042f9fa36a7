#pragma once

#include <chrono>
#include <string>

namespace millrace::node {

/// Names the calling thread for ps, perf and core dumps; cut to 15 characters.
void name_this_thread(const std::string& name);

/// Processor time that the calling thread has used.
double cpu_seconds_of_this_thread();
inline std::chrono::nanoseconds cpu_time_of_this_thread() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(
      std::chrono::duration<double>(cpu_seconds_of_this_thread()));
}

/// Blocks every signal for the calling thread and those it starts: signals are for main alone.
void block_signals();

/// For work that nobody waits for: it gets the processor and the disk when others leave them.
void lower_priority_of_this_thread();

/// For threads that pass work on. When woken on a busy core, the calling thread lets the running
/// one finish its time slice, and so finds more to do at once. Its share of the processor stays.
void stop_preempting_on_wakeup();

/// Asks for a higher priority for the calling thread. False when not permitted; nothing depends on
/// it.
bool raise_priority_of_this_thread();

}  // namespace millrace::node
