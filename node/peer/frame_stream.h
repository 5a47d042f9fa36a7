#pragma once

#include <absl/base/thread_annotations.h>
#include <absl/functional/any_invocable.h>

#include <memory>
#include <string>
#include <vector>

#include "node/peer/convert.h"
#include "node/peer/loop_gate.h"

namespace millrace::node {

/// What a stream carries behind the Hellos.
enum class StreamKind {
  kQuorum,       // messages of raft
  kReplication,  // bytes that mean nothing here
};

/// A stream of frames, whichever side began it. Hides gRPC's call: what happens on gRPC's threads
/// is decoded there and posted to the loop. `data` and `written` of a replication stream are
/// dispatched instead (LoopGate::dispatch), because every produce request waits for them.
///
/// Owner: the loop, shared with gRPC until the call is over. In tasks of the gate, unless noted.
/// 1. One frame is read at a time, and the next after read_next(): a loop that is busy holds the
///    sender back, and nothing piles up here.
/// 2. One write is outstanding at most.
class FrameStream {
 public:
  struct Events {
    absl::AnyInvocable<void(Result<Frame>, std::size_t bytes)> frame;
    absl::AnyInvocable<void()> written;
    /// Last of all. `why` is gRPC's reason, for a person.
    absl::AnyInvocable<void(std::string why)> closed;
    /// kReplication, in place of `frame`: everything behind the first frame.
    absl::AnyInvocable<void(SharedBytes)> data = nullptr;
  };

  FrameStream(std::shared_ptr<LoopGate> gate, StreamKind kind)
      : gate_(std::move(gate)), kind_(kind) {}
  virtual ~FrameStream() = default;
  FrameStream(const FrameStream&) = delete;
  FrameStream& operator=(const FrameStream&) = delete;

  /// They must not keep their owner, who keeps the stream. One of those before may be running.
  void set_events(Events events) { events_ = std::make_shared<Events>(std::move(events)); }
  /// No event comes any more.
  void detach() { detached_ = true; }

  /// Any thread; does nothing on a closed stream. Requires: the write before has been reported.
  virtual void write(BytesChain frame) = 0;
  void write(SharedBytes frame) { write(BytesChain(std::move(frame))); }
  /// The stream ends behind it.
  virtual void write_last(SharedBytes frame) = 0;
  /// Any thread; does nothing on a closed stream.
  virtual void read_next() = 0;
  /// Idempotent; any thread.
  virtual void close() = 0;
  /// The URIs of the other side's certificate; empty without TLS. Requires: a frame was read.
  [[nodiscard]] virtual std::vector<std::string> certificate_uris() const = 0;

 protected:
  /// For gRPC's threads. `self` keeps the stream until the event has run.
  void post_read(std::shared_ptr<FrameStream> self, SharedBytes bytes);
  void post_frame(std::shared_ptr<FrameStream> self, Result<Frame> frame, std::size_t bytes);
  void post_written(std::shared_ptr<FrameStream> self);
  void post_closed(std::shared_ptr<FrameStream> self, std::string why);

 private:
  const std::shared_ptr<LoopGate> gate_;
  const StreamKind kind_;
  bool has_read_ = false;           // for gRPC's threads, which read one frame after the other
  std::shared_ptr<Events> events_;  // this and the next in tasks of the gate
  bool detached_ = false;
};

/// A stream behind its handshake, for whoever goes on with it.
struct OpenStream {
  PeerIdentity remote;
  std::shared_ptr<FrameStream> stream;
  bool is_writing = false;  // `written` is still to come
};

/// Counts the calls that gRPC has not let go of.
class CallTracker {
 public:
  void enter();
  void leave();
  void wait_for_none();

 private:
  Mutex mutex_;
  CondVar changed_;
  int calls_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::node
