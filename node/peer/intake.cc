#include "node/peer/intake.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <cstring>
#include <deque>

#include "base/check.h"
#include "node/log/log.h"
#include "node/loops/system_clock.h"
#include "node/peer/constants.h"

namespace millrace::node {
namespace {

/// Asio closes its descriptor itself, so it gets one of its own.
int copy_of(const ListeningSocket& socket) {
  const int copy = ::dup(socket.descriptor());
  CHECK_MSG(copy >= 0, std::strerror(errno));
  return copy;
}

}  // namespace

struct Intake::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& loop, std::shared_ptr<LoopGate> the_gate, ListeningSocket the_socket,
       milliseconds the_timeout, OnConnection on_connection)
      : timeout(the_timeout),
        gate(std::move(the_gate)),
        taken(std::move(on_connection)),
        waiter(loop.context(), copy_of(the_socket)),
        timer(loop, gate),
        socket(std::move(the_socket)) {}

  void wait() {
    waiter.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this()](const boost::system::error_code& error) {
                        if (!error) self->gate->run([&] { self->accept_some(); });
                      });
  }

  void accept_some() {
    while (!is_full()) {
      const int accepted =
          ::accept4(socket->descriptor(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (accepted >= 0) {
        take(accepted);
      } else if (errno == EAGAIN) {
        return wait();
      } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        tell(std::strerror(errno));
        return pause();
      }  // else it concerns this one connection, which ended before it was accepted
    }
    tell("too many connections that have not authenticated");
    pause();
  }

  /// As gRPC sets up those that it accepts itself.
  void take(int accepted) {
    const int on = 1;
    (void)::setsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // only slower without
    // Amid a write gRPC sends no ping: whoever stops to read would never be noticed.
    const int timeout_ms = static_cast<int>(timeout.count());
    (void)::setsockopt(accepted, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
    recent.push_back(SystemClock().now());
    taken(accepted);
  }

  bool is_full() {
    const auto over = SystemClock().now() - timeout;
    while (!recent.empty() && recent.front() <= over) recent.pop_front();
    return recent.size() >= kHandshakesMax;
  }

  void pause() {
    timer.start(kAcceptPause, [self = shared_from_this()] { self->accept_some(); });
  }

  void tell(std::string_view why) {
    if (!lines.allow(SystemClock().now())) return;
    log_error("other nodes have to wait for a connection",
              {{"reason", why}, lines.take_suppressed()});
  }

  const milliseconds timeout;
  const std::shared_ptr<LoopGate> gate;
  OnConnection taken;
  boost::asio::posix::stream_descriptor waiter;
  LoopTimer timer;
  std::optional<ListeningSocket> socket;  // none: stopped
  std::deque<MonotonicTime> recent;       // when connections came
  LineLimit lines{1, std::chrono::seconds(10)};
};

Intake::Intake(Loop& loop, std::shared_ptr<LoopGate> gate, ListeningSocket socket,
               std::chrono::milliseconds timeout, OnConnection taken)
    : impl_(std::make_shared<Impl>(loop, std::move(gate), std::move(socket), timeout,
                                   std::move(taken))) {
  impl_->wait();
}

Intake::~Intake() {
  stop();
}

void Intake::stop() {
  if (!impl_->socket) return;
  boost::system::error_code ignored;  // the descriptor is gone either way
  impl_->waiter.close(ignored);
  impl_->timer.cancel();
  impl_->socket.reset();
}

}  // namespace millrace::node
