#include "node/kafka_listener/tcp_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

#include "node/kafka_listener/ready_socket.h"

namespace millrace::node {
namespace {

class TcpStream final : public ByteStream {
 public:
  TcpStream(Loop& loop, int descriptor) : socket_(loop, descriptor) {}
  ~TcpStream() override { TcpStream::close(); }

  void set_events(Events* events) override { socket_.set_events(events); }

  IoOutcome read(std::span<iovec> into) override {
    msghdr message{};
    message.msg_iov = into.data();
    message.msg_iovlen = into.size();
    while (true) {
      const auto count = recvmsg(socket_.descriptor(), &message, MSG_DONTWAIT);
      if (count > 0) return {IoOutcome::Kind::kBytes, static_cast<std::size_t>(count)};
      if (count == 0) return {IoOutcome::Kind::kEnd};
      if (errno != EINTR) return failed();
    }
  }

  IoOutcome write(std::span<const iovec> from) override {
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(from.data());
    message.msg_iovlen = from.size();
    while (true) {
      const auto count = sendmsg(socket_.descriptor(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
      if (count >= 0) return {IoOutcome::Kind::kBytes, static_cast<std::size_t>(count)};
      if (errno != EINTR) return failed();
    }
  }

  void wait_readable() override { socket_.wait_readable(&Events::on_readable); }
  void wait_writable() override { socket_.wait_writable(&Events::on_writable); }
  [[nodiscard]] bool has_peer_closed() const override { return socket_.has_peer_closed(); }
  void close() override { socket_.close(); }

 private:
  static IoOutcome failed() {
    if (errno == EAGAIN || errno == EWOULDBLOCK) return {IoOutcome::Kind::kWouldBlock};
    return {IoOutcome::Kind::kFailed, 0, errno};
  }

  ReadySocket socket_;
};

void set_option(int descriptor, int level, int name, int value) {
  // A refusal costs speed or the detection of a vanished peer, nothing else.
  static_cast<void>(setsockopt(descriptor, level, name, &value, sizeof value));
}

}  // namespace

std::unique_ptr<ByteStream> make_tcp_stream(Loop& loop, int descriptor) {
  return std::make_unique<TcpStream>(loop, descriptor);
}

void set_socket_options(int descriptor, int unsent_bytes_max) {
  set_option(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
  // AWS's load balancers and security groups silently forget a connection that is idle for 350 s,
  // and Linux would send the first probe after two hours.
  constexpr int kKeepaliveIdleSeconds = 120;
  set_option(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveIdleSeconds);
  if (unsent_bytes_max > 0)
    set_option(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, unsent_bytes_max);
}

}  // namespace millrace::node
