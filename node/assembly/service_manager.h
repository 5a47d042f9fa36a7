#pragma once

#include <string>

namespace millrace::node {

/// Reports the state of the process to the service manager that started it (systemd), by the
/// protocol of sd_notify(3).
///
/// Any thread. A notification that cannot be sent is dropped: the node does not depend on the
/// service manager.
class ServiceManager {
 public:
  /// `address` is the value of NOTIFY_SOCKET: a path or, after '@', an abstract name. If it is
  /// empty, nothing is sent.
  explicit ServiceManager(std::string address) : address_(std::move(address)) {}

  /// Reports that the node serves clients, so that units that wait for it can start.
  void ready() const;
  void stopping() const;
  /// Replaces the line that `systemctl status` shows.
  void status(const std::string& text) const;

 private:
  void send(const std::string& message) const;

  const std::string address_;
};

/// Returns the service manager that this process's NOTIFY_SOCKET names.
ServiceManager service_manager_of_process();

}  // namespace millrace::node
