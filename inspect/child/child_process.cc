#include "inspect/child/child_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <system_error>

namespace millrace::inspect {
namespace {

std::vector<char*> null_terminated(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) pointers[i] = texts[i].data();
  return pointers;
}

std::vector<std::string> child_environment() {
  // By default, ASan keeps more freed memory than the child may allocate.
  std::vector<std::string> variables{"ASAN_OPTIONS=quarantine_size_mb=4"};
  if (const char* const path = std::getenv("LD_LIBRARY_PATH"))
    variables.push_back(std::string("LD_LIBRARY_PATH=") + path);
  return variables;
}

Result<pid_t> spawn_with_input(std::vector<std::string> command, int input) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  // In a process group of its own, the child survives Ctrl-C until the parent has finished.
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
  auto environment = child_environment();
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, command.front().c_str(), &actions, &attributes,
                  null_terminated(command).data(), null_terminated(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return fail(ErrorCode::kIo, std::generic_category().message(error));
  return pid;
}

}  // namespace

std::vector<std::string> own_command() {
  // Without an interpreter, the process's executable is the loader. deploy/portable/launcher runs
  // LOADER [--OPTION VALUE]... PROGRAM ARGUMENTS.
  if (::getauxval(AT_BASE) == 0) {
    std::ifstream line("/proc/self/cmdline");
    std::vector<std::string> command;
    for (std::string word; std::getline(line, word, '\0');) {
      command.push_back(word);
      if (command.size() % 2 == 0 && !word.starts_with("--")) return command;
    }
  }
  return {"/proc/self/exe"};
}

Result<std::unique_ptr<ChildProcess>> ChildProcess::start(std::vector<std::string> command,
                                                          FrameSocket::Options options) {
  std::array<int, 2> sockets{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) != 0)
    return fail(ErrorCode::kIo, std::generic_category().message(errno));
  std::unique_ptr<ChildProcess> child(new ChildProcess(sockets[0], std::move(options)));
  const auto pid = spawn_with_input(std::move(command), sockets[1]);
  ::close(sockets[1]);
  if (!pid) return fail(pid.error());
  child->pid_ = *pid;
  return child;
}

int ChildProcess::stop() {
  int status = 0;
  if (pid_ && ::waitpid(*pid_, &status, WNOHANG) == 0) {
    ::kill(*pid_, SIGKILL);
    while (::waitpid(*pid_, &status, 0) < 0 && errno == EINTR) {
    }
  }
  pid_.reset();
  return status;
}

}  // namespace millrace::inspect
