#pragma once

#include <memory>

#include "node/kafka_listener/byte_stream.h"
#include "node/loops/loop.h"

namespace millrace::node {

/// A connected, non-blocking socket that reports when it is readable or writable; its user does the
/// I/O with system calls. Shared by the TCP and TLS streams, and used on the same thread as they
/// are.
class ReadySocket {
 public:
  using Events = ByteStream::Events;
  using Event = void (Events::*)();

  /// Takes ownership of the socket.
  ReadySocket(Loop& loop, int descriptor);
  ~ReadySocket();
  ReadySocket(const ReadySocket&) = delete;
  ReadySocket& operator=(const ReadySocket&) = delete;

  [[nodiscard]] int descriptor() const { return number_; }
  void set_events(Events* events) { *events_ = events; }

  /// Each calls `event` once, from the loop: when the socket can be read, when it can be written,
  /// and in the next turn.
  void wait_readable(Event event);
  void wait_writable(Event event);
  void call_soon(Event event);
  [[nodiscard]] bool has_peer_closed() const;
  /// No event is called after this. Idempotent.
  void close();

 private:
  struct Descriptor;

  const int number_;
  std::unique_ptr<Descriptor> descriptor_;  // null: closed
  // A notification that is pending when the stream is destroyed finds null here.
  const std::shared_ptr<Events*> events_ = std::make_shared<Events*>(nullptr);
};

}  // namespace millrace::node
