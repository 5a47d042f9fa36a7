#include "node/assembly/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>

#include "tests/support/catch.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

/// Receives notifications as a service manager would. `address` is as in NOTIFY_SOCKET.
class Listener {
 public:
  explicit Listener(const std::string& address)
      : socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un own{};
    own.sun_family = AF_UNIX;
    REQUIRE(address.size() < sizeof(own.sun_path));
    std::memcpy(own.sun_path, address.data(), address.size());
    if (address.front() == '@') own.sun_path[0] = '\0';
    const auto bytes = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address.size());
    REQUIRE(::bind(socket_, reinterpret_cast<const sockaddr*>(&own), bytes) == 0);
  }
  ~Listener() { ::close(socket_); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// The next message, or "" when none is there.
  std::string next() {
    std::string message(256, '\0');
    const auto bytes = ::recv(socket_, message.data(), message.size(), MSG_DONTWAIT);
    message.resize(bytes < 0 ? 0 : static_cast<std::size_t>(bytes));
    return message;
  }

 private:
  const int socket_;
};

}  // namespace

TEST_CASE("the service manager is notified of the node's state") {
  const TemporaryDirectory directory;
  for (const auto& address :
       {directory.path() + "/notify", "@millrace-unit-" + std::to_string(::getpid())}) {
    CAPTURE(address);
    Listener listener(address);
    const ServiceManager manager(address);
    manager.status("recovering partitions: 3 of 8");
    manager.ready();
    manager.stopping();
    REQUIRE(listener.next() == "STATUS=recovering partitions: 3 of 8");
    REQUIRE(listener.next() == "READY=1\nSTATUS=ready");
    REQUIRE(listener.next() == "STOPPING=1\nSTATUS=stopping");
    REQUIRE(listener.next().empty());
  }
}

TEST_CASE("without a service manager nothing is sent, and nothing fails") {
  const TemporaryDirectory directory;
  for (const auto& address : {std::string(), directory.path() + "/nobody", std::string(500, 'x')})
    ServiceManager(address).ready();
}

}  // namespace millrace::node
