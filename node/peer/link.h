#pragma once

#include <deque>

#include "base/backoff.h"
#include "node/peer/constants.h"
#include "node/peer/context.h"

namespace millrace::node {

/// One address that this node dials, again and again, and what waits to leave there.
///
/// Owner: Dialer or ReplicaStreams, shared with its own events. In tasks of the gate.
///   waiting -> dialling -> connected -> waiting ...     asleep: nothing to do here
/// A fresh channel for every attempt: the host name is looked up anew, and the back-off is ours.
class Link : public std::enable_shared_from_this<Link> {
 public:
  struct Events {
    /// Both Hellos are said. Whether to keep the stream is the owner's decision: sleep() or
    /// nothing.
    absl::AnyInvocable<void(Link&)> connected;
    /// Not of a stream that was handed over.
    absl::AnyInvocable<void(Link&)> disconnected;
    /// An attempt failed for another reason than the one before. May be empty.
    absl::AnyInvocable<void(const Endpoint& address, const Error& why)> refused;
    /// Of a node that passed every check of this layer; may refuse it, may be empty.
    absl::AnyInvocable<Status(const PeerIdentity&)> admit = nullptr;
    /// See Peers::Handlers::duplicate. May be empty.
    absl::AnyInvocable<void(const PeerIdentity&, const Error& why)> duplicate = nullptr;
  };

  Link(PeerContext& context, Endpoint address, std::optional<NodeId> expected, Events events,
       StreamKind kind = StreamKind::kQuorum);

  void dial();
  /// Dials at once if it waits to: whoever answers there was seen alive.
  void hurry();
  /// Ends the connection and dials no more until dial().
  void sleep();
  /// For ever: no event comes any more.
  void close();
  /// Who has to answer there. Requires: nobody else was expected before.
  void expect(NodeId node);
  /// Dropped when it finds no room. Requires: connected().
  void send(NodeId to, SharedBytes frame);

  /// The stream is somebody else's from now on, who tells its end by dial_later(). Requires: in the
  /// event connected().
  OpenStream hand_over();
  /// After the back-off.
  void dial_later();

  [[nodiscard]] const Endpoint& address() const { return address_; }
  /// Where the stream leads. Requires: connected().
  [[nodiscard]] const Route& route() const { return route_; }
  [[nodiscard]] std::optional<NodeId> expected() const { return expected_; }
  [[nodiscard]] bool is_connected() const { return state_ == State::kConnected; }
  [[nodiscard]] bool is_waiting() const { return state_ == State::kWaiting; }
  [[nodiscard]] bool is_asleep() const { return state_ == State::kAsleep; }
  /// Of the last handshake that succeeded, if there was one.
  [[nodiscard]] const std::optional<PeerIdentity>& remote() const { return remote_; }
  [[nodiscard]] std::int16_t frame_version_max() const { return frame_version_max_; }

 private:
  enum class State { kAsleep, kWaiting, kDialling, kConnected };

  void on_found(std::uint64_t attempt, const Result<HostAddresses>& found);
  void on_slow_lookup();
  void connect();
  void wait_for_handshake(milliseconds time_left);
  void redial_if_moved();
  FrameStream::Events stream_events();
  void on_frame(Result<Frame> frame);
  [[nodiscard]] Status judge(const PeerHello& hello);
  void on_hello(const PeerHello& hello);
  void on_written();
  void give_up(Error why);
  void report(const Error& why);
  void drop_stream();
  void write_next();

  PeerContext& context_;
  const StreamKind kind_;
  const Endpoint address_;
  std::optional<NodeId> expected_;
  Events events_;
  State state_ = State::kAsleep;
  LoopTimer timer_;            // of the back-off, the lookup or the handshake
  std::uint64_t attempt_ = 0;  // number of the last
  HostAddresses known_hosts_;  // of the last lookup that succeeded
  Route route_;                // of the last stream
  std::shared_ptr<FrameStream> stream_;
  std::optional<PeerIdentity> remote_;
  std::int16_t frame_version_max_ = 0;  // of the other side
  int failures_ = 0;                    // since the last handshake
  Backoff backoff_{kBackOffMin, kBackOffMax};
  unsigned timeouts_ = 0;     // the failures in which the other side was silent
  bool may_restart_ = false;  // see hurry()
  std::string reported_;
  std::deque<SharedBytes> queue_;  // without the frame that is being written
  std::size_t queue_bytes_ = 0;
  bool writing_ = false;
  bool closed_ = false;
};

/// The backoff's next delay, less up to a fifth, but at least kBackOffMin.
Duration next_redial_delay(Backoff& backoff, Random& random);

}  // namespace millrace::node
