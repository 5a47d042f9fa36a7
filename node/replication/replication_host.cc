#include "node/replication/replication_host.h"

#include <fmt/format.h>

#include "node/loops/threads.h"
#include "node/peer/completions.h"

namespace millrace::node {
namespace {

/// Up to this size a shard encrypts and sends a frame itself, which takes about as long as
/// waking the replication thread. More would delay the shard's other partitions.
constexpr std::size_t kSentByShardBytesMax = 64 << 10;

}  // namespace

std::map<NodeId, RegisteredNode> nodes_that_replicate(const controller::MetadataImage& image) {
  std::map<NodeId, RegisteredNode> nodes;
  if (image.version_level() < kReplicationLevel) return nodes;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.peer) nodes[id] = {{broker.peer->host, broker.peer->port}, broker.incarnation};
  }
  return nodes;
}

template <class Change>
void ReplicationHost::count(Change change) {
  const MutexLock lock(mutex_);
  change(counters_);
}

ReplicationHost::ReplicationHost(NodeId self, std::vector<Shard> shards,
                                 std::shared_ptr<storage::ReadMemory> memory)
    : self_(self), shards_(std::move(shards)), memory_(std::move(memory)) {}

void ReplicationHost::start(Peers& peers) {
  streams_ = peers.open_replica_streams(
      loop_,
      {.connected = [this](ReplicaStreamId id) { on_connected(id); },
       .frame = [this](ReplicaStreamId id, const SharedBytes& frame) { on_frame(id, frame); },
       .written = [this](ReplicaStreamId id) { send_next(id); },
       .lost = [this](ReplicaStreamId id) { on_lost(id); }},
      [memory = memory_](std::size_t bytes) { return memory->block(bytes); });
  streams_->gate().post([this, nodes = nodes_] { streams_->set_nodes(nodes); });
  loop_.start(&stop_preempting_on_wakeup);
  is_running_ = true;
}

void ReplicationHost::stop() {
  if (!is_running_.exchange(false)) return;
  loop_.stop();
  streams_->stop();
}

void ReplicationHost::on_image(const controller::MetadataImage& image) {
  {
    const MutexLock lock(mutex_);
    for (const auto& [id, broker] : image.brokers()) racks_[id] = broker.rack;
  }
  auto nodes = nodes_that_replicate(image);
  if (nodes == nodes_) return;
  nodes_ = std::move(nodes);
  if (is_running_) streams_->gate().post([this, nodes = nodes_] { streams_->set_nodes(nodes); });
}

std::uint64_t& ReplicationHost::bytes_for(NodeId node, broker::BytesByRack& bytes) {
  const std::string& own = racks_[self_];
  const std::string& other = racks_[node];
  if (own.empty() || other.empty()) return bytes.unknown;
  return own == other ? bytes.same : bytes.other;
}

// --- Streams ---

void ReplicationHost::on_connected(ReplicaStreamId id) {
  auto& line = stream_states_[id];
  line.number = ++last_number_;
  line.shards_missing = shards_.size();
  post_shard_barrier(id, line.number);
}

/// Posts a barrier through every shard: all messages that a shard sent earlier arrive before its
/// on_shard_ready().
void ReplicationHost::post_shard_barrier(ReplicaStreamId id, std::uint64_t number) {
  for (const auto& shard : shards_) {
    shard.loop->post([this, id, number, loop = shard.loop] {
      // The shard sends its messages at the end of its turn.
      loop->at_end_of_turn([this, id, number] {
        streams_->gate().post([this, id, number] { on_shard_ready(id, number); });
      });
    });
  }
}

void ReplicationHost::on_shard_ready(ReplicaStreamId id, std::uint64_t number) {
  const auto found = stream_states_.find(id);
  if (found == stream_states_.end() || found->second.number != number) return;
  if (--found->second.shards_missing > 0) return;
  notify_shards(id, true);
  streams_->read(id);
}

void ReplicationHost::on_lost(ReplicaStreamId id) {
  const auto line = stream_states_.extract(id);
  if (line.mapped().is_open()) notify_shards(id, false);
}

void ReplicationHost::notify_shards(ReplicaStreamId id, bool is_connected) {
  for (auto& shard : shards_) {
    std::vector<broker::ShardMessage> messages;
    messages.push_back({broker::ReplicaStreamChanged{id.node, id.is_leader, is_connected}});
    shard.post(std::move(messages));
  }
  count([&](ReplicationCounters& counters) {
    auto& streams = id.is_leader ? counters.from_leaders : counters.to_followers;
    is_connected ? ++streams : --streams;
  });
}

// --- From other nodes ---

void ReplicationHost::on_frame(ReplicaStreamId id, const SharedBytes& bytes) {
  auto frame = decode_replica_frame(bytes);
  if (frame) {
    for (const auto& message : frame->messages) {
      if (is_for_leader(message) != id.is_leader) continue;
      frame = fail(ErrorCode::kMalformed, id.is_leader ? "a leader sent a follower's message"
                                                       : "a follower sent a leader's message");
      break;
    }
  }
  if (!frame) {
    count([](ReplicationCounters& counters) { ++counters.malformed; });
    return streams_->close_stream(id, frame.error().message);
  }
  const auto now = clock_.now();
  const auto ack_time = stream_states_.at(id).ack_timer.on_received(*frame, now);
  count([&](ReplicationCounters& counters) {
    if (ack_time) counters.ack_times.add(*ack_time, now);
    ++counters.frames_in;
    counters.bytes_in[static_cast<std::size_t>(frame->data_class)] += bytes.size();
    bytes_for(id.node, counters.racks_in) += bytes.size();
  });
  deliver(id.node, std::move(frame->messages));
}

void ReplicationHost::deliver(NodeId from, std::vector<broker::ReplicaMessage> messages) {
  std::vector<std::vector<broker::ReplicaMessage>> by_shard(shards_.size());
  for (auto& message : messages) {
    const auto shard = broker::shard_of(partition_of(message), shards_.size());
    by_shard[shard.value()].push_back(std::move(message));
  }
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    if (by_shard[i].empty()) continue;
    std::vector<broker::ShardMessage> posted;
    posted.push_back({broker::ReplicaMessages{from, std::move(by_shard[i])}});
    shards_[i].post(std::move(posted));
  }
}

// --- To other nodes ---

void ReplicationHost::send(std::vector<Addressed> messages) {
  if (!is_running_) return;
  streams_->gate().dispatch(
      [this, messages = std::move(messages)]() mutable { queue(std::move(messages)); });
}

void ReplicationHost::queue(std::vector<Addressed> messages) {
  for (auto& [to, message] : messages) {
    const ReplicaStreamId id{to, is_for_leader(message)};
    const auto line = stream_states_.find(id);
    if (line == stream_states_.end() || !line->second.is_open()) {
      count([](ReplicationCounters& counters) { ++counters.messages_dropped; });
    } else if (!line->second.queue.push(std::move(message))) {
      streams_->close_stream(id,
                             fmt::format("{} bytes are queued for the node, which is the limit: it "
                                         "does not keep to its credit",
                                         kWaitingBytesMax));
    }
  }
  for (const auto& [id, line] : stream_states_) send_next(id);
}

void ReplicationHost::send_next(ReplicaStreamId id) {
  auto& line = stream_states_.at(id);
  if (!line.is_open() || line.queue.empty() || !streams_->can_write(id)) return;
  const auto frame = line.queue.pop();
  line.ack_timer.on_sent(frame, clock_.now());
  auto bytes = encode(frame);
  count([&](ReplicationCounters& counters) {
    ++counters.frames_out;
    counters.bytes_out[static_cast<std::size_t>(frame.data_class)] += bytes.size();
    bytes_for(id.node, counters.racks_out) += bytes.size();
  });
  const auto sender = bytes.size() <= kSentByShardBytesMax || is_completion_thread()
                          ? FrameSender::kCaller
                          : FrameSender::kLoop;
  streams_->write(id, std::move(bytes), sender);
}

ReplicationCounters ReplicationHost::counters() const {
  const MutexLock lock(mutex_);
  return counters_;
}

}  // namespace millrace::node
