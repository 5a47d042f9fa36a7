#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <thread>

#include "inspect/child/decoder_main.h"
#include "node/assembly/check_files.h"
#include "node/assembly/node.h"
#include "node/config/command_line.h"
#include "node/log/log.h"
#include "node/memory/allocator.h"

namespace millrace::node {
namespace {

sigset_t stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  return signals;
}

int refuse(const Error& error) {
  std::fprintf(stderr, "millraced: %s\n", error.message.c_str());
  return error.code == ErrorCode::kInvalidConfig ? kExitUsage : kExitEnvironment;
}

/// Ends the process as the signal does by default. The kernel spares the first process of a
/// container, which therefore exits with the code that a shell would give.
[[noreturn]] void end_by(int signal) {
  const auto signals = stop_signals();
  std::signal(signal, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  std::raise(signal);
  _exit(128 + signal);
}

/// The first signal stops the node in order, the second ends the process at once. The thread ends
/// with the process.
void watch_for_signals(StopSignal& stop) {
  std::thread([&stop] {
    const auto signals = stop_signals();
    int received = 0;
    sigwait(&signals, &received);
    stop.request();
    sigwait(&signals, &received);
    end_by(received);
  }).detach();
}

int run(int argc, const char* const* argv) {
  auto line = parse_command_line(argc, argv);
  if (line.print) {
    std::fprintf(line.exit_code == 0 ? stdout : stderr, "%s\n", line.print->c_str());
    return line.exit_code;
  }
  auto config = make_node_config(line.properties);
  if (!config) return refuse(config.error());
  config->quorum.may_form_alone = line.format_standalone;
  set_log_level(config->log_level);
  for (const auto& warning : config->warnings) warn_once(warning, warning);
  if (line.check) {
    const auto files = check_files(*config);
    return files ? 0 : refuse(files.error());
  }

  keep_freed_memory();
  // Before the first thread, which inherits it.
  std::signal(SIGPIPE, SIG_IGN);
  const auto signals = stop_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  static StopSignal stop;  // the thread that waits for signals never ends
  watch_for_signals(stop);
  auto node = Node::start(std::move(*config), stop);
  if (!node && node.error().code == ErrorCode::kShuttingDown)
    return stop.failed() ? kExitEnvironment : 0;
  if (!node) return refuse(node.error());
  stop.wait();
  const bool clean = (*node)->stop();
  log_info("stopped", {{"clean", clean}});
  return clean && !stop.failed() ? 0 : kExitEnvironment;
}

}  // namespace
}  // namespace millrace::node

int main(int argc, char** argv) {
  if (const auto code = millrace::inspect::maybe_run_decoder(argc, argv)) return *code;
  return millrace::node::run(argc, argv);
}
