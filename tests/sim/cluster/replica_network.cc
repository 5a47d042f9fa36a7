#include "tests/sim/cluster/replica_network.h"

#include <fmt/format.h>

#include <array>

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;

/// Peers notice within this time that a process has ended.
constexpr Duration kNoticedMax = milliseconds(30);
/// Peers notice a cut link or a node without power within this time.
constexpr Duration kSilenceMax = milliseconds(3'000);

std::string describe(const broker::AttachRequest& ask) {
  return fmt::format(
      "attach epoch={} session={} incarnation={} log=[{}, {}) last epoch={} acked={}{}",
      ask.leader_epoch.value(), ask.session.value(), ask.broker_epoch.value(),
      ask.log_start.value(), ask.log_end.value(), ask.last_epoch.value(), ask.acked_end.value(),
      ask.has_room ? "" : " full");
}
std::string describe(const broker::GroupProgress& progress) {
  return fmt::format("group {} at {}", progress.group, progress.committed.value());
}
std::string describe(const broker::ScrubRequest& ask) {
  return fmt::format("scrub in epoch {}?", ask.leader_epoch.value());
}
std::string describe(const broker::ScrubResponse& answer) {
  return fmt::format("scrubbed in epoch {}", answer.leader_epoch.value());
}
std::string describe(const broker::LagRequest& ask) {
  return fmt::format("lag of {} offsets?", ask.committed.size());
}
std::string describe(const broker::LagResponse& answer) {
  return fmt::format("lag in [{}, {})", answer.log_start.value(), answer.high_watermark.value());
}
std::string describe(const broker::TransactionMessage& message) {
  constexpr std::array kBodies{"write marker", "marker written", "verify", "verified"};
  return fmt::format("{} number={} epoch={} sender epoch={}", kBodies.at(message.body.index()),
                     message.session.value(), message.leader_epoch.value(),
                     message.sender_epoch.value());
}
std::string describe(const broker::ShareMessage& message) {
  constexpr std::array kBodies{"locate",
                               "located",
                               "open",
                               "store",
                               "stored",
                               "describe",
                               "described",
                               "write dead letters",
                               "dead letters written"};
  return fmt::format("share {} of partition {}", kBodies.at(message.body.index()),
                     message.partition.partition.value());
}
std::string describe(const broker::ReplicaAck& ack) {
  return fmt::format("ack epoch={} session={} acked={}", ack.leader_epoch.value(),
                     ack.session.value(), ack.acked_end.value());
}
std::string describe(const broker::AttachResponse& answer) {
  constexpr std::array kOutcomes{"start",  "diverged",      "reset",
                                 "fenced", "unknown epoch", "not here"};
  return fmt::format("answer epoch={} session={} {} offset={} of epoch={}",
                     answer.leader_epoch.value(), answer.session.value(),
                     kOutcomes.at(static_cast<std::size_t>(answer.outcome)), answer.offset.value(),
                     answer.epoch.value());
}
std::string describe(const broker::ReplicaData& data) {
  return fmt::format("data epoch={} session={} from={} bytes={} hw={} start={}",
                     data.leader_epoch.value(), data.session.value(), data.from.value(),
                     data.batches.size(), data.high_watermark.value(), data.log_start.value());
}

}  // namespace

void ReplicaNetwork::say(std::string_view what, NodeId from, NodeId to,
                         const broker::ReplicaMessage& message) {
  if (trace_)
    trace_(std::visit(
        [&](const auto& one) {
          return fmt::format("{} {}->{} partition {}: {}", what, from.value(), to.value(),
                             one.id.partition.value(), describe(one));
        },
        message));
}

void ReplicaNetwork::leave(NodeId node, bool is_noticed) {
  processes_.erase(node);
  for (const auto& [ends, stream] : streams_) {
    if (ends.first == node || ends.second == node)
      lose(stream, is_noticed ? kNoticedMax : kSilenceMax);
  }
}

void ReplicaNetwork::connect(NodeId follower, NodeId leader) {
  if (!processes_.contains(leader) || !connects(follower, leader)) return;
  StreamPtr& stream = streams_[{follower, leader}];
  if (stream && (stream->follower.is_up || !stream->follower.is_doomed)) return;
  // The leader may not yet have noticed that the previous stream is lost.
  if (stream && stream->leader.is_up) tell(stream, &Stream::leader, false, Duration(0));
  stream = std::make_shared<Stream>(Stream{++last_number_, {follower}, {leader}});
  tell(stream, &Stream::leader, true, delay());
  tell(stream, &Stream::follower, true, delay_max_ + delay());
}

void ReplicaNetwork::tell(const StreamPtr& stream, Side Stream::* side, bool is_up,
                          Duration delay) {
  Side& told = (*stream).*side;
  const auto process = processes_.find(told.node);
  if (!is_up) told.is_doomed = true;
  if (process == processes_.end()) {
    told.is_up = false;
    return;
  }
  const Side& other = side == &Stream::leader ? stream->follower : stream->leader;
  const End end{other.node, side == &Stream::follower};
  // The notice of a lost stream may overtake messages in flight.
  const auto now = scheduler_.now();
  process->second->post(
      is_up ? told.arrivals.arrival(now, delay) : now + delay,
      [this, stream, side, is_up, end, to = process->second] {
        Side& here = (*stream).*side;
        if (here.is_up == is_up || (is_up && here.is_doomed)) return;
        here.is_up = is_up;
        if (trace_)
          trace_(fmt::format("stream {} to {} is {} for {}", stream->number, end.peer.value(),
                             is_up ? "up" : "gone", here.node.value()));
        to->on_stream(end, is_up ? stream->number : 0);
      });
}

void ReplicaNetwork::lose(const StreamPtr& stream, Duration most) {
  for (const auto side : {&Stream::follower, &Stream::leader}) {
    // This side's process has ended and cannot be notified.
    if (!processes_.contains(((*stream).*side).node)) ((*stream).*side).is_up = false;
    if (!((*stream).*side).is_doomed)
      tell(stream, side, false, Duration(random_.between(0, most.count())));
  }
}

void ReplicaNetwork::send(NodeId from, NodeId to, std::uint64_t stream,
                          broker::ReplicaMessage message) {
  const bool is_for_leader = broker::is_for_leader(message);
  const auto found = streams_.find(is_for_leader ? std::pair(from, to) : std::pair(to, from));
  if (found == streams_.end() || found->second->number != stream)
    return say("no stream", from, to, message);
  say("send", from, to, message);
  const auto side = is_for_leader ? &Stream::leader : &Stream::follower;
  Side& receiver = (*found->second).*side;
  const auto process = processes_.find(to);
  if (receiver.is_deaf || process == processes_.end()) return;
  process->second->post(receiver.arrivals.arrival(departure(from, to), delay()),
                        [this, kept = found->second, side, from, receiver = to,
                         to = process->second, message = std::move(message)]() mutable {
                          const Side& now = (*kept).*side;
                          const bool arrives = now.is_up && !now.is_deaf;
                          say(arrives ? "arrives" : "lost", from, receiver, message);
                          if (arrives) to->on_message(from, std::move(message));
                        });
}

MonotonicTime ReplicaNetwork::departure(NodeId from, NodeId to) const {
  const auto held = held_until_.find({from, to});
  return held == held_until_.end() ? scheduler_.now() : std::max(scheduler_.now(), held->second);
}

void ReplicaNetwork::send_status(NodeId from, IncarnationId incarnation, NodeId to,
                                 const node::PeerStatus& status) {
  const auto found = processes_.find(to);
  if (found == processes_.end() || cuts_.contains({from, to})) return;
  Process* const process = found->second;
  process->post(departure(from, to) + delay_max_,
                [=] { process->on_status(from, incarnation, status); });
}

void ReplicaNetwork::cut(NodeId from, NodeId to) {
  cuts_.insert({from, to});
  for (const auto& [ends, stream] : streams_) {
    const bool is_between = ends == std::pair(from, to) || ends == std::pair(to, from);
    if (!is_between) continue;
    (stream->follower.node == to ? stream->follower : stream->leader).is_deaf = true;
    lose(stream, kSilenceMax);
  }
}

}  // namespace millrace::sim
