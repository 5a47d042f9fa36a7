#include "broker/partition/replica_feed.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

bool ReplicaFeed::Node::has_room(DataClass data_class) const {
  const std::uint64_t size =
      data_class == DataClass::kInSync ? window.in_sync_bytes : window.catch_up_bytes;
  return lanes[static_cast<std::size_t>(data_class)].under_way < size;
}

void ReplicaFeed::feed(Partition& partition, ShardOutput& outbox) {
  LastRead last;
  for (const auto& [follower, session] : partition.followers().sessions()) {
    if (session.is_attached()) feed_one(partition, follower, last, outbox);
  }
}

void ReplicaFeed::feed_one(Partition& partition, NodeId follower, LastRead& last,
                           ShardOutput& outbox) {
  const DataClass data_class = partition.followers().class_of(follower);
  Node& node = nodes_[follower];
  while (!reading_.contains({partition.id(), follower})) {
    auto plan = partition.begin_feed(follower, kReplicaDataBytes, outbox);
    if (!plan) return;
    if (!node.has_room(data_class)) {
      Lane& lane = node.lane(data_class);
      if (lane.in_line.insert(partition.id()).second) lane.line.push_back(partition.id());
      return;
    }
    if (last.from != plan->from) {
      auto read = storage::read_cached(*plan, memory_);
      if (!read && read.error().code == ErrorCode::kWouldBlock) {
        reading_.emplace(Feed(partition.id(), follower), Duration(0));
        cold_.push_back({partition.id(), follower, std::move(*plan)});
        return;
      }
      if (!read) {
        outbox.unreadable.push_back({partition.id(), plan->from, std::move(read).error()});
        return;
      }
      last = {plan->from, std::move(*read)};
    }
    if (last.result.bytes.empty()) return;
    send(partition, follower, last.result, outbox);
  }
}

void ReplicaFeed::send(Partition& partition, NodeId follower, const storage::ReadResult& read,
                       ShardOutput& outbox) {
  if (partition.send_data(follower, read, outbox))
    nodes_[follower].lane(partition.followers().class_of(follower)).under_way += read.bytes.size();
}

void ReplicaFeed::on_read(const ColdFeed& cold, Result<storage::ReadResult> read,
                          ShardOutput& outbox) {
  reading_.erase({cold.id, cold.follower});
  Partition* const partition = find_(cold.id);
  if (partition == nullptr) return;
  // What the follower wants now: it may have attached anew meanwhile, or the log may have changed.
  const auto wanted = partition->begin_feed(cold.follower, kReplicaDataBytes, outbox);
  if (!wanted) return;
  const bool is_current = wanted->from == cold.plan.from && !partition->is_outdated(cold.plan);
  if (is_current && !read) {
    outbox.unreadable.push_back({cold.id, cold.plan.from, std::move(read).error()});
    return;
  }
  if (is_current && read->loaded) partition->keep_index(cold.plan, read->loaded);
  if (is_current && !read->bytes.empty()) send(*partition, cold.follower, *read, outbox);
  LastRead none;
  feed_one(*partition, cold.follower, none, outbox);
}

std::vector<ReplicaFeed::Feed> ReplicaFeed::find_stalled_reads(Duration elapsed) {
  std::vector<Feed> stalled;
  for (auto& [feed, time] : reading_) {
    time += elapsed;
    if (time >= kLeaderStallTime) stalled.push_back(feed);
  }
  return stalled;
}

void ReplicaFeed::on_taken(NodeId node, DataClass data_class, std::uint64_t bytes,
                           ShardOutput& outbox) {
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return;
  Lane& lane = found->second.lane(data_class);
  lane.under_way -= std::min(lane.under_way, bytes);
  while (!lane.line.empty() && found->second.has_room(data_class)) {
    const TopicPartitionId id = lane.line.front();
    lane.line.pop_front();
    lane.in_line.erase(id);
    LastRead none;
    if (Partition* const partition = find_(id)) feed_one(*partition, node, none, outbox);
  }
}

std::string ReplicaFeed::describe() const {
  std::string text;
  for (const auto& [id, node] : nodes_) {
    text += fmt::format(" {}:{}+{} bytes under way, {} partitions in line", id.value(),
                        node.lanes[0].under_way, node.lanes[1].under_way,
                        node.lanes[0].line.size() + node.lanes[1].line.size());
  }
  return text;
}

}  // namespace millrace::broker
