#include "node/kafka_listener/tls_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/check.h"
#include "node/kafka_listener/iovec_cursor.h"
#include "node/kafka_listener/ready_socket.h"
#include "node/tls/handshake_problem.h"

namespace millrace::node {
namespace {

/// The payload of one TLS record.
constexpr std::size_t kRecordBytes = 16 << 10;
/// The size of one read from the socket, which may hold several TLS records.
constexpr std::size_t kReceiveBytes = 64 << 10;
/// How much is read and discarded from a rejected client, which may have sent it before it saw the
/// alert.
constexpr std::size_t kDrainBytesMax = 1 << 20;
constexpr char kHandshakeRecord = 0x16;

using Ssl = std::unique_ptr<SSL, FreedBy<SSL_free>>;

class TlsStream final : public ByteStream, private HandshakeLimiter::Stream {
 public:
  TlsStream(Loop& loop, int descriptor, std::shared_ptr<const TlsServer> server,
            HandshakeLimiter& handshakes)
      : socket_(loop, descriptor), server_(std::move(server)), handshakes_(handshakes) {}
  ~TlsStream() override { TlsStream::close(); }

  void set_events(Events* events) override {
    socket_.set_events(events);
    place_ = handshakes_.enter(*this);
  }

  IoOutcome read(std::span<iovec> into) override;
  IoOutcome write(std::span<const iovec> from) override;
  void wait_readable() override;
  void wait_writable() override;
  [[nodiscard]] bool has_peer_closed() const override { return socket_.has_peer_closed(); }
  /// librdkafka writes a request as several records, and with Nagle's algorithm holds back the
  /// later ones until the first is acknowledged: a delayed ACK would add 40 ms to each such
  /// request.
  void on_partial_request() override { set_tcp_option(TCP_QUICKACK, 1); }
  std::optional<std::string> take_principal() override {
    return std::exchange(principal_, std::nullopt);
  }
  void close() override;

 private:
  enum class Phase {
    kSilent,  // the client has sent nothing yet
    kQueued,  // in the HandshakeLimiter, which calls on_admitted() or on_timeout()
    kHandshake,
    kAbandoned,  // the client has gone after it was queued
    kOpen,
    kRefused,  // `problem_` says why; the client gets time to read the alert
    kOver,     // refused, and that time has passed
  };
  using Kind = IoOutcome::Kind;

  void on_timeout() override;
  bool on_admitted() override;

  IoOutcome peek_first_byte();
  void start_handshake();
  IoOutcome continue_handshake() {
    return handshakes_.timed([this] { return do_handshake(); });
  }
  IoOutcome do_handshake();
  IoOutcome finish_handshake();
  IoOutcome refuse(std::string problem);
  IoOutcome drain_refused();
  IoOutcome report_refusal();
  IoOutcome read_records(std::span<iovec> into);
  IoOutcome write_records(std::span<const iovec> from);
  IoOutcome after_error(int result, std::size_t moved);
  void set_tcp_option(int name, int value) {
    setsockopt(socket_.descriptor(), IPPROTO_TCP, name, &value, sizeof value);
  }
  void leave_handshakes();

  ReadySocket socket_;
  const std::shared_ptr<const TlsServer> server_;
  HandshakeLimiter& handshakes_;
  std::optional<HandshakeLimiter::Place> place_;
  Ssl ssl_;
  Phase phase_ = Phase::kSilent;
  std::optional<std::string> principal_;
  std::string problem_;
  std::size_t drained_bytes_ = 0;
  bool read_needs_write_ = false;  // OpenSSL must write before it can read on
  bool has_more_ = false;          // bytes or an error are pending that polling would not show
  bool is_broken_ = false;         // OpenSSL must not be called again
};

IoOutcome TlsStream::read(std::span<iovec> into) {
  if (phase_ == Phase::kSilent) {
    const auto outcome = peek_first_byte();
    if (phase_ != Phase::kHandshake) return outcome;
  }
  if (phase_ == Phase::kQueued) return {Kind::kWouldBlock};
  if (phase_ == Phase::kAbandoned) return {Kind::kEnd};
  if (phase_ == Phase::kHandshake) {
    const auto outcome = continue_handshake();
    if (phase_ != Phase::kOpen) return outcome;
  }
  if (phase_ == Phase::kRefused) return drain_refused();
  return phase_ == Phase::kOver ? report_refusal() : read_records(into);
}

/// Inspects the client's first byte without consuming it.
IoOutcome TlsStream::peek_first_byte() {
  char first = 0;
  const auto count = recv(socket_.descriptor(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (count == 0) return {Kind::kEnd};
  if (count < 0) {
    const bool would_block = errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
    return would_block ? IoOutcome{Kind::kWouldBlock} : IoOutcome{Kind::kFailed, 0, errno};
  }
  if (first != kHandshakeRecord) {
    return refuse(
        "the client does not speak TLS, and this listener does: set security.protocol to SSL or "
        "SASL_SSL in the client");
  }
  phase_ = Phase::kQueued;
  if (handshakes_.try_begin(place_.value())) start_handshake();
  return {Kind::kWouldBlock};
}

bool TlsStream::on_admitted() {
  socket_.call_soon(&Events::on_readable);
  if (socket_.has_peer_closed()) {
    phase_ = Phase::kAbandoned;
    return false;
  }
  start_handshake();
  if (continue_handshake().kind == Kind::kEnd) phase_ = Phase::kAbandoned;
  return true;
}

void TlsStream::start_handshake() {
  ssl_.reset(SSL_new(server_->context.get()));
  CHECK(ssl_ && SSL_set_fd(ssl_.get(), socket_.descriptor()) == 1);
  SSL_set_accept_state(ssl_.get());
  phase_ = Phase::kHandshake;
}

IoOutcome TlsStream::do_handshake() {
  read_needs_write_ = false;
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) return finish_handshake();
  const int error = SSL_get_error(ssl_.get(), result);
  read_needs_write_ = error == SSL_ERROR_WANT_WRITE;
  if (error == SSL_ERROR_WANT_READ || read_needs_write_) return {Kind::kWouldBlock};
  is_broken_ = true;
  if (error == SSL_ERROR_SSL) return refuse(handshake_problem());
  return {Kind::kEnd};
}

IoOutcome TlsStream::finish_handshake() {
  auto principal = client_principal(*server_, *ssl_);
  if (!principal) return refuse(principal.error().message);
  principal_ = std::move(*principal);
  leave_handshakes();
  phase_ = Phase::kOpen;
  // From here on, fewer and larger reads.
  SSL_set_read_ahead(ssl_.get(), 1);
  SSL_set_default_read_buffer_len(ssl_.get(), kReceiveBytes);
  return {Kind::kWouldBlock};
}

/// Closing a socket with unread input resets the connection and discards the pending alert, so the
/// client's input is drained first.
IoOutcome TlsStream::refuse(std::string problem) {
  problem_ = std::move(problem);
  phase_ = Phase::kRefused;
  ssl_.reset();
  shutdown(socket_.descriptor(), SHUT_WR);
  return drain_refused();
}

IoOutcome TlsStream::drain_refused() {
  std::array<char, kRecordBytes> ignored;
  while (drained_bytes_ < kDrainBytesMax) {
    const auto count = recv(socket_.descriptor(), ignored.data(), ignored.size(), MSG_DONTWAIT);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return {Kind::kWouldBlock};
    if (count <= 0) break;
    drained_bytes_ += static_cast<std::size_t>(count);
  }
  return report_refusal();
}

IoOutcome TlsStream::report_refusal() {
  leave_handshakes();
  phase_ = Phase::kOver;
  return {.kind = Kind::kFailed, .reason = problem_};
}

/// Reads until the buffers are full or the socket is empty: the caller may ask for more than one
/// TLS record.
IoOutcome TlsStream::read_records(std::span<iovec> into) {
  has_more_ = false;
  std::size_t total = 0;
  for (const auto& each : into) {
    for (std::size_t done = 0; done < each.iov_len;) {
      ERR_clear_error();
      std::size_t count = 0;
      const int result = SSL_read_ex(ssl_.get(), static_cast<char*>(each.iov_base) + done,
                                     each.iov_len - done, &count);
      if (result != 1) return after_error(result, total);
      done += count;
      total += count;
    }
  }
  has_more_ = SSL_has_pending(ssl_.get()) == 1;
  return {Kind::kBytes, total};
}

/// Returns the outcome of a read or write that transferred `moved` bytes and then failed.
IoOutcome TlsStream::after_error(int result, std::size_t moved) {
  const int error = SSL_get_error(ssl_.get(), result);
  const bool would_block = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
  if (moved > 0) {
    has_more_ = has_more_ || !would_block;  // the next read reports the error
    return {Kind::kBytes, moved};
  }
  if (would_block) return {Kind::kWouldBlock};
  is_broken_ = error != SSL_ERROR_ZERO_RETURN;
  if (error == SSL_ERROR_ZERO_RETURN) return {Kind::kEnd};
  if (error == SSL_ERROR_SYSCALL) return {Kind::kFailed, 0, errno};
  problem_ = "TLS: " + take_openssl_error();
  return {.kind = Kind::kFailed, .reason = problem_};
}

/// OpenSSL sends each record by itself. A corked socket joins them into fewer, larger packets.
IoOutcome TlsStream::write(std::span<const iovec> from) {
  if (phase_ != Phase::kOpen) return {Kind::kWouldBlock};
  std::size_t bytes = 0;
  for (const auto& piece : from) bytes += piece.iov_len;
  if (bytes <= 2 * kRecordBytes) return write_records(from);
  set_tcp_option(TCP_CORK, 1);
  const auto outcome = write_records(from);
  set_tcp_option(TCP_CORK, 0);
  return outcome;
}

/// Small iovecs are joined into one TLS record. The caller retries what did not fit into the
/// socket, with the same bytes at another address: OpenSSL has already encrypted them and only
/// counts them.
IoOutcome TlsStream::write_records(std::span<const iovec> from) {
  IovecCursor pieces(from);
  std::array<std::uint8_t, kRecordBytes> joined;
  std::size_t total = 0;
  while (!pieces.empty()) {
    const auto part = pieces.next(joined);
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_write_ex(ssl_.get(), part.data(), part.size(), &count);
    if (result != 1) {
      const auto outcome = after_error(result, total);
      // Once the client has closed, OpenSSL reports a failed write as the end of its input.
      return outcome.kind == Kind::kEnd ? IoOutcome{Kind::kFailed, 0, EPIPE} : outcome;
    }
    pieces.skip(count);
    total += count;
  }
  return {Kind::kBytes, total};
}

void TlsStream::wait_readable() {
  if (phase_ == Phase::kQueued) return;
  if (std::exchange(has_more_, false)) {
    socket_.call_soon(&Events::on_readable);
  } else if (read_needs_write_) {
    socket_.wait_writable(&Events::on_readable);
  } else {
    socket_.wait_readable(&Events::on_readable);
  }
}

void TlsStream::wait_writable() {
  socket_.wait_writable(&Events::on_writable);
}

void TlsStream::on_timeout() {
  // On a busy loop the client's last message may have come, and not have been read yet.
  if (phase_ == Phase::kHandshake) continue_handshake();
  if (phase_ == Phase::kOpen) return;
  leave_handshakes();
  if (phase_ == Phase::kQueued)
    problem_ = "so many clients are connecting that the node had no time for this TLS handshake";
  if (problem_.empty()) problem_ = "the client did not finish its TLS handshake in time";
  phase_ = Phase::kOver;
  ssl_.reset();
  socket_.call_soon(&Events::on_readable);
}

void TlsStream::leave_handshakes() {
  if (const auto place = std::exchange(place_, std::nullopt)) handshakes_.leave(*place);
}

void TlsStream::close() {
  leave_handshakes();
  if (ssl_ && phase_ == Phase::kOpen && !std::exchange(is_broken_, true)) {
    ERR_clear_error();
    SSL_shutdown(ssl_.get());  // sends close_notify if the socket has room
    ERR_clear_error();
  }
  ssl_.reset();
  socket_.close();
}

}  // namespace

std::unique_ptr<ByteStream> make_tls_stream(Loop& loop, int descriptor,
                                            std::shared_ptr<const TlsServer> server,
                                            HandshakeLimiter& handshakes) {
  return std::make_unique<TlsStream>(loop, descriptor, std::move(server), handshakes);
}

}  // namespace millrace::node
