#pragma once

#include <memory>

#include "node/kafka_listener/byte_stream.h"
#include "node/loops/loop.h"

namespace millrace::node {

/// A connected, non-blocking socket that tells when it is ready; the bytes move by the system's own
/// calls. The part that streams have in common, and used as they are.
class ReadySocket {
 public:
  using Events = ByteStream::Events;
  using Event = void (Events::*)();

  /// Takes the socket over.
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
  /// Nothing is called from now on. Idempotent.
  void close();

 private:
  struct Descriptor;

  const int number_;
  std::unique_ptr<Descriptor> descriptor_;  // null: closed
  // A notification that is on its way when the stream is destroyed finds null here.
  const std::shared_ptr<Events*> events_ = std::make_shared<Events*>(nullptr);
};

}  // namespace millrace::node
