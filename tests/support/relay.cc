#include "tests/support/relay.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"

namespace millrace::sim {
namespace {

using Clock = std::chrono::steady_clock;

/// How soon the relay notices that it has to stop.
constexpr std::chrono::milliseconds kPollTimeMax{20};
constexpr std::size_t kChunkBytes = 256 << 10;
/// The reads that one direction of a connection holds; further bytes wait in the socket.
constexpr std::size_t kChunksMax = 1024;

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

void enable(int socket, int level, int option) {
  const int on = 1;
  setsockopt(socket, level, option, &on, sizeof on);
}

int listen_on(std::uint16_t port) {
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  enable(listener, SOL_SOCKET, SO_REUSEADDR);
  sockaddr_in address = loopback(port);
  CHECK_MSG(bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
                listen(listener, SOMAXCONN) == 0,
            "the relay cannot listen on port " + std::to_string(port));
  return listener;
}

std::uint16_t port_of(int socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  CHECK(getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  return ntohs(address.sin_port);
}

/// Returns a negative number if the connection is refused.
int connect_to(std::uint16_t port) {
  const int made = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address = loopback(port);
  if (connect(made, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return made;
  close(made);
  return -1;
}

/// One direction of a connection, with the bytes that are delayed in it.
class Pipe {
 public:
  Pipe(int from, int to) : from_(from), to_(to) {}

  /// Reads what has arrived; it is forwarded at `due`.
  void receive(Clock::time_point due) {
    if (!wants_input()) return;
    Chunk chunk{.due = due};
    if (unused_.empty()) {
      chunk.bytes = std::make_unique_for_overwrite<char[]>(kChunkBytes);
    } else {
      chunk.bytes = std::move(unused_.back());
      unused_.pop_back();
    }
    const ssize_t count = recv(from_, chunk.bytes.get(), kChunkBytes, MSG_DONTWAIT);
    if (count > 0) {
      chunk.size = static_cast<std::size_t>(count);
      chunks_.push_back(std::move(chunk));
    } else {
      has_input_ended_ = count == 0 || errno != EAGAIN;
    }
  }

  /// Forwards the bytes that are due. Returns false when the connection has ended.
  bool forward(Clock::time_point now) {
    while (!chunks_.empty() && chunks_.front().due <= now) {
      Chunk& chunk = chunks_.front();
      const ssize_t count = send(to_, chunk.bytes.get() + chunk.sent, chunk.size - chunk.sent,
                                 MSG_DONTWAIT | MSG_NOSIGNAL);
      if (count < 0) return errno == EAGAIN;
      chunk.sent += static_cast<std::size_t>(count);
      if (chunk.sent < chunk.size) return true;
      unused_.push_back(std::move(chunk.bytes));
      chunks_.pop_front();
    }
    return !has_input_ended_ || !chunks_.empty();
  }

  /// Appends the events of the input and of the output to `polled`, and lowers `until` to the time
  /// at which the next bytes are due.
  void add_waits(std::vector<pollfd>& polled, Clock::time_point now,
                 Clock::time_point& until) const {
    const bool is_blocked = !chunks_.empty() && chunks_.front().due <= now;
    if (!chunks_.empty() && !is_blocked) until = std::min(until, chunks_.front().due);
    polled.push_back({wants_input() ? from_ : -1, POLLIN, 0});
    polled.push_back({is_blocked ? to_ : -1, POLLOUT, 0});
  }

 private:
  struct Chunk {
    std::unique_ptr<char[]> bytes{};
    std::size_t size = 0;
    std::size_t sent = 0;
    Clock::time_point due;
  };

  [[nodiscard]] bool wants_input() const {
    return !has_input_ended_ && chunks_.size() < kChunksMax;
  }

  const int from_;
  const int to_;
  std::deque<Chunk> chunks_;
  std::vector<std::unique_ptr<char[]>> unused_;
  bool has_input_ended_ = false;
};

/// Owns its two sockets.
struct Connection {
  Connection(int client, int server)
      : sockets{client, server}, pipes{Pipe(client, server), Pipe(server, client)} {
    for (const int socket : sockets) enable(socket, IPPROTO_TCP, TCP_NODELAY);
  }
  ~Connection() {
    for (const int socket : sockets) close(socket);
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const std::array<int, 2> sockets;
  std::array<Pipe, 2> pipes;  // indexed by Relay::Direction
  bool has_ended = false;
};

void accept_one(int listener, std::uint16_t server_port, std::list<Connection>& connections) {
  const int client = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
  if (client < 0) return;
  if (const int server = connect_to(server_port); server >= 0) {
    connections.emplace_back(client, server);
  } else {
    close(client);
  }
}

void poll_until(std::vector<pollfd>& polled, Clock::time_point until) {
  const auto left = std::max(Clock::duration(0), until - Clock::now());
  const timespec timeout{0, std::chrono::nanoseconds(left).count()};
  ppoll(polled.data(), polled.size(), &timeout, nullptr);
}

}  // namespace

Relay::Relay(Options options)
    : options_(options),
      listener_(listen_on(options.port)),
      port_(port_of(listener_)),
      thread_([this] { run(); }) {}

Relay::~Relay() {
  is_stopping_ = true;
  thread_.join();
  close(listener_);
}

void Relay::stop_listening() {
  is_listening_ = false;
  shutdown(listener_, SHUT_RDWR);
}

void Relay::run() {
  prctl(PR_SET_TIMERSLACK, 1);  // the default would add 50 µs to every delay
  std::list<Connection> connections;
  const auto for_each_open_pipe = [&](const std::array<bool, 2>& is_open, const auto& visit) {
    for (Connection& connection : connections) {
      for (std::size_t direction = 0; direction < is_open.size(); ++direction) {
        if (is_open[direction]) visit(connection, connection.pipes[direction], direction);
      }
    }
  };
  while (!is_stopping_) {
    const std::array<bool, 2> is_open{!is_withheld_[0], !is_withheld_[1]};
    auto now = Clock::now();
    Clock::time_point until = now + kPollTimeMax;
    std::vector<pollfd> polled;
    for_each_open_pipe(is_open, [&](Connection&, const Pipe& pipe, std::size_t) {
      pipe.add_waits(polled, now, until);
    });
    polled.push_back({is_open[0] && is_listening_ ? listener_ : -1, POLLIN, 0});
    poll_until(polled, until);

    now = Clock::now();
    std::size_t next = 0;
    for_each_open_pipe(is_open, [&](Connection& connection, Pipe& pipe, std::size_t direction) {
      if (polled[std::exchange(next, next + 2)].revents != 0)
        pipe.receive(now + options_.round_trip / 2);
      // The direction may have been withheld during the poll.
      if (!is_withheld_[direction] && !pipe.forward(now)) connection.has_ended = true;
    });
    connections.remove_if([](const Connection& connection) { return connection.has_ended; });
    if (polled.back().revents != 0) accept_one(listener_, options_.server_port, connections);
  }
}

}  // namespace millrace::sim
