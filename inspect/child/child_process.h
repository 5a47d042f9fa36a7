#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "inspect/child/frame_socket.h"

namespace millrace::inspect {

/// Returns the command that starts this program again, without its arguments.
std::vector<std::string> own_command();

/// A process whose standard input is a socket to this one. It inherits no other descriptor, and of
/// the environment only the library path. The destructor kills it.
class ChildProcess {
 public:
  /// Errors: kIo with the cause.
  static Result<std::unique_ptr<ChildProcess>> start(std::vector<std::string> command,
                                                     FrameSocket::Options options);
  ~ChildProcess() { stop(); }
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  FrameSocket& socket() { return socket_; }
  /// Kills the process unless it has ended, and returns the status of waitpid().
  int stop();

 private:
  ChildProcess(int socket, FrameSocket::Options options) : socket_(socket, std::move(options)) {}

  FrameSocket socket_;
  std::optional<int> pid_;
};

}  // namespace millrace::inspect
