#include "tests/unit/node/peer/frozen_relay.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <vector>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

constexpr int kLookMs = 20;  // how soon a change of state is noticed

ListeningSocket open_socket() {
  auto socket = ListeningSocket::open({"127.0.0.1", 0});
  REQUIRE_OK(socket);
  REQUIRE_OK(socket->listen());
  return std::move(*socket);
}

int connect_to(const Endpoint& to) {
  const int made = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(to.port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(made, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return made;
  ::close(made);
  return -1;
}

/// Copies the available bytes. Returns whether the connection is still open.
bool carry(int from, int to) {
  std::array<char, 64 << 10> bytes{};
  const auto got = ::recv(from, bytes.data(), bytes.size(), 0);
  for (ssize_t sent = 0; sent < got;) {
    const auto part =
        ::send(to, bytes.data() + sent, static_cast<std::size_t>(got - sent), MSG_NOSIGNAL);
    if (part <= 0) return false;
    sent += part;
  }
  return got > 0;
}

}  // namespace

FrozenRelay::FrozenRelay(Endpoint to)
    : to_(std::move(to)),
      socket_(open_socket()),
      address_(socket_.local()),
      thread_([this] { run(); }) {}

FrozenRelay::~FrozenRelay() {
  is_over_ = true;
  thread_.join();
}

void FrozenRelay::run() {
  // The listening socket first, then the two ends of each connection. Closed ones are negative.
  std::vector<pollfd> ends{{socket_.descriptor(), POLLIN, 0}};
  while (!is_over_) {
    if (is_frozen_) {
      ::poll(nullptr, 0, kLookMs);
      continue;
    }
    if (::poll(ends.data(), ends.size(), kLookMs) <= 0) continue;
    for (std::size_t i = 1; i < ends.size(); ++i) {
      auto& other = ends[i % 2 == 1 ? i + 1 : i - 1];
      if (ends[i].fd < 0 || ends[i].revents == 0 || carry(ends[i].fd, other.fd)) continue;
      ::close(ends[i].fd);
      ::close(other.fd);
      ends[i].fd = other.fd = -1;
    }
    if (ends[0].revents == 0) continue;
    const int accepted = ::accept4(socket_.descriptor(), nullptr, nullptr, SOCK_CLOEXEC);
    const int made = accepted < 0 ? -1 : connect_to(to_);
    if (made < 0) {
      if (accepted >= 0) ::close(accepted);
      continue;
    }
    ends.push_back({accepted, POLLIN, 0});
    ends.push_back({made, POLLIN, 0});
  }
  for (std::size_t i = 1; i < ends.size(); ++i) {
    if (ends[i].fd >= 0) ::close(ends[i].fd);
  }
}

}  // namespace millrace::node
