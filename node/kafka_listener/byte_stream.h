#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace millrace::node {

/// What became of a read or write that does not wait.
struct IoOutcome {
  enum class Kind {
    kBytes,       // `bytes` moved; fewer than asked means that the next call would wait
    kWouldBlock,  // nothing moved; wait_readable or wait_writable tells when to try again
    kEnd,         // the peer has finished sending
    kFailed,      // `error` says why; the stream is of no use any more
  };
  Kind kind;
  std::size_t bytes = 0;
  int error = 0;                 // errno
  std::string_view reason = {};  // in place of it, where the bytes are at fault: a sentence for the
                                 // log, there as long as the stream

  [[nodiscard]] std::string error_text() const {
    return reason.empty() ? std::strerror(error) : std::string(reason);
  }
};

/// One end of a connection, as the listener sees it: plain TCP, TLS above it, a pair of buffers in
/// tests. Used on one loop only.
///
/// No call waits. A wait_... call arms one notification, which arrives later from the loop and
/// never from inside the call. After close() nothing arrives any more.
class ByteStream {
 public:
  /// Who is told.
  class Events {
   public:
    virtual ~Events() = default;
    virtual void on_readable() = 0;
    virtual void on_writable() = 0;
  };

  virtual ~ByteStream() = default;
  /// Must be called before anything is armed. `events` must stay alive until close().
  virtual void set_events(Events* events) = 0;
  virtual IoOutcome read(std::span<iovec> into) = 0;
  virtual IoOutcome write(std::span<const iovec> from) = 0;
  virtual void wait_readable() = 0;
  virtual void wait_writable() = 0;
  /// Whether the peer has closed its end, found out without reading.
  [[nodiscard]] virtual bool has_peer_closed() const = 0;
  /// A request has come in part, and nothing will be written before the rest is there.
  virtual void on_partial_request() {}
  /// Who the client has proven to be, once; there before its first byte is read. Nothing where the
  /// stream does not know.
  virtual std::optional<std::string> take_principal() { return std::nullopt; }
  /// Idempotent.
  virtual void close() = 0;
};

}  // namespace millrace::node
