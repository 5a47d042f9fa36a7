#include "node/peer/link.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "node/log/log.h"
#include "node/peer/constants.h"
#include "node/peer/outgoing_stream.h"

namespace millrace::node {

namespace {

/// gRPC's reason in words that say what to do, where it is about certificates.
std::string explain(const std::string& why, bool tls) {
  const auto says = [&](std::string_view part) { return why.find(part) != std::string::npos; };
  constexpr std::string_view kOurVerifier = "UNAUTHENTICATED: ";
  if (const auto at = why.find(kOurVerifier); tls && at != std::string::npos)
    return why.substr(at + kOurVerifier.size());
  if (tls && says("handshake failed")) {
    return fmt::format(
        "the TLS handshake failed: one side runs without TLS or with the CA of "
        "another cluster; give both certificates of one CA, from 'millrace tls "
        "issue' ({})",
        why);
  }
  const bool has_hung_up = says("Socket closed") || says("reset by peer");
  if (tls && has_hung_up) {
    return fmt::format(
        "the other side hung up at once, perhaps because it rejects this node's certificate; if "
        "so, its log says why ({})",
        why);
  }
  if (has_hung_up) {
    return fmt::format(
        "the other side hung up at once, perhaps because it uses TLS and this node does not; give "
        "this node a certificate, from 'millrace tls issue' ({})",
        why);
  }
  return why;
}

}  // namespace

Duration next_redial_delay(Backoff& backoff, Random& random) {
  const auto ns = backoff.next().count();
  return std::max<Duration>(kBackOffMin, Duration(random.between(ns - ns / 5, ns)));
}

Link::Link(PeerContext& context, Endpoint address, std::optional<NodeId> expected, Events events,
           StreamKind kind)
    : context_(context),
      kind_(kind),
      address_(std::move(address)),
      expected_(expected),
      events_(std::move(events)),
      timer_(context.loop, context.gate) {}

void Link::dial() {
  CHECK(!closed_);
  drop_stream();
  state_ = State::kDialling;
  const auto weak = weak_from_this();
  context_.hosts->start(address_.host, [weak, attempt = ++attempt_](const auto& found) {
    if (const auto self = weak.lock()) self->on_found(attempt, found);
  });
  timer_.start(known_hosts_.empty() ? context_.timeouts.first_attempt : kLookupPatience,
               [self = shared_from_this()] { self->on_slow_lookup(); });
}

/// The addresses of the last lookup are better than none: while name servers fail, nodes that know
/// each other connect again.
void Link::on_found(std::uint64_t attempt, const Result<HostAddresses>& found) {
  if (found) known_hosts_ = *found;
  const bool is_waited_for = attempt == attempt_ && state_ == State::kDialling && !stream_;
  if (!is_waited_for) return;
  if (known_hosts_.empty()) return give_up(found.error());
  connect();
}

void Link::on_slow_lookup() {
  if (!known_hosts_.empty()) return connect();
  report({ErrorCode::kTimedOut,
          "its name is still being looked up: a name server does not answer; see /etc/resolv.conf, "
          "or add the name to /etc/hosts"});
}

void Link::connect() {
  route_ = {address_, known_hosts_};
  // gRPC would wait for a silent address for the whole attempt, so each gets a turn as the first.
  const auto first = static_cast<std::ptrdiff_t>(timeouts_ % route_.hosts.size());
  std::ranges::rotate(route_.hosts, route_.hosts.begin() + first);
  stream_ = open_stream(kind_, route_, context_);
  stream_->set_events(stream_events());
  writing_ = true;
  stream_->write(encode(Frame(hello_of(context_.rules))));
  stream_->read_next();
  constexpr unsigned kDoublingsMax = 3;
  const auto& [first_attempt, longest] = context_.timeouts;
  wait_for_handshake(std::min(first_attempt * (1 << std::min(timeouts_, kDoublingsMax)), longest));
}

void Link::wait_for_handshake(milliseconds time_left) {
  if (time_left <= milliseconds(0)) {
    ++timeouts_;
    may_restart_ = true;
    return give_up({ErrorCode::kTimedOut, "no answer to the handshake in time"});
  }
  timer_.start(std::min(time_left, kLookupRepeatInterval), [self = shared_from_this(), time_left] {
    self->redial_if_moved();
    self->wait_for_handshake(time_left - kLookupRepeatInterval);
  });
}

/// A node that returns at another address does not wait for a long attempt at its old one.
void Link::redial_if_moved() {
  context_.hosts->start(
      address_.host, [weak = weak_from_this(), attempt = attempt_](const auto& found) {
        const auto self = weak.lock();
        if (!self || !found || self->attempt_ != attempt || self->state_ != State::kDialling)
          return;
        if (std::ranges::find_first_of(*found, self->route_.hosts) != found->end()) return;
        self->known_hosts_ = *found;
        self->dial();
      });
}

void Link::hurry() {
  // The kernel retransmits rarely in a long attempt. Each attempt restarts at most once, so that a
  // slow handshake can complete.
  if (is_waiting() || (state_ == State::kDialling && std::exchange(may_restart_, false))) dial();
}

FrameStream::Events Link::stream_events() {
  const auto weak = weak_from_this();
  return {
      [weak](Result<Frame> frame, std::size_t) {
        if (const auto self = weak.lock()) self->on_frame(std::move(frame));
      },
      [weak] {
        if (const auto self = weak.lock()) self->on_written();
      },
      [weak](const std::string& why) {
        if (const auto self = weak.lock()) {
          self->give_up({ErrorCode::kReplicaNotAvailable, explain(why, self->context_.rules.tls)});
        }
      }};
}

void Link::sleep() {
  drop_stream();
  timer_.cancel();
  state_ = State::kAsleep;
}

void Link::close() {
  closed_ = true;
  sleep();
}

void Link::expect(NodeId node) {
  CHECK(!expected_);
  expected_ = node;
}

void Link::send(NodeId to, SharedBytes frame) {
  CHECK(is_connected());
  const bool room =
      queue_.size() < kQueueFramesMax && queue_bytes_ + frame.size() <= kQueueBytesMax;
  if (!room || frame.size() > kFrameBytesMax) {
    context_.counters->add(to, &PeerTraffic::messages_dropped);
    return;
  }
  queue_bytes_ += frame.size();
  queue_.push_back(std::move(frame));
  if (!writing_) write_next();
}

void Link::write_next() {
  auto frame = std::move(queue_.front());
  queue_.pop_front();
  queue_bytes_ -= frame.size();
  context_.counters->add(remote_->node, &PeerTraffic::messages_out);
  context_.counters->add(remote_->node, &PeerTraffic::bytes_out, frame.size());
  writing_ = true;
  stream_->write(std::move(frame));
}

void Link::on_written() {
  writing_ = false;
  if (!queue_.empty()) write_next();
}

void Link::on_frame(Result<Frame> frame) {
  if (!frame) {
    context_.counters->add(&PeerCounters::malformed);
    return give_up(frame.error());
  }
  if (const auto* refusal = std::get_if<Refusal>(&*frame)) {
    return give_up({ErrorCode::kInvalidRequest, refusal->reason});
  }
  const auto* hello = std::get_if<PeerHello>(&*frame);
  if (hello == nullptr || state_ != State::kDialling) {
    context_.counters->add(&PeerCounters::malformed);
    return give_up({ErrorCode::kMalformed, "the other side sent an unexpected frame"});
  }
  on_hello(*hello);
}

Status Link::judge(const PeerHello& hello) {
  RETURN_IF_ERROR(check_hello(context_.rules, hello, stream_->certificate_uris(), expected_));
  return events_.admit ? events_.admit(hello.identity) : Status();
}

void Link::on_hello(const PeerHello& hello) {
  if (const auto ok = judge(hello); !ok) {
    context_.counters->add(&PeerCounters::refused_here);
    give_up(ok.error());
    if (ok.error().code == ErrorCode::kAlreadyExists && events_.duplicate)
      events_.duplicate(hello.identity, ok.error());
    return;
  }
  timer_.cancel();
  state_ = State::kConnected;
  remote_ = hello.identity;
  frame_version_max_ = hello.frames.max;
  failures_ = 0;
  backoff_.reset();
  timeouts_ = 0;
  may_restart_ = false;
  reported_.clear();
  events_.connected(*this);
  if (stream_) stream_->read_next();  // nothing comes but the end
}

OpenStream Link::hand_over() {
  CHECK(is_connected());
  return {*remote_, std::exchange(stream_, nullptr), writing_};
}

void Link::give_up(Error why) {
  const bool was_connected = is_connected();
  dial_later();
  if (!was_connected) {
    context_.counters->add(&PeerCounters::failed_out);
    report(why);
  }
  if (was_connected) events_.disconnected(*this);
}

void Link::report(const Error& why) {
  const bool is_quorum = kind_ == StreamKind::kQuorum;
  if (reported_ == why.message || (!is_quorum && failures_ < kQuietFailures)) return;
  reported_ = why.message;
  log_warn(is_quorum ? "cannot connect to a node" : "cannot replicate from a node",
           {{"address", to_string(address_)},
            {"node", expected_ ? to_string(*expected_) : "?"},
            {"reason", why.message}});
  if (events_.refused) events_.refused(address_, why);
}

void Link::dial_later() {
  drop_stream();
  state_ = State::kWaiting;
  ++failures_;
  timer_.start(next_redial_delay(backoff_, context_.random),
               [self = shared_from_this()] { self->dial(); });
}

void Link::drop_stream() {
  if (remote_ && !queue_.empty()) {
    context_.counters->add(remote_->node, &PeerTraffic::messages_dropped, queue_.size());
  }
  queue_.clear();
  queue_bytes_ = 0;
  writing_ = false;
  if (!stream_) return;
  stream_->detach();
  stream_->close();
  stream_ = nullptr;
}

}  // namespace millrace::node
