#include "broker/share/share_client.h"

#include <vector>

#include "broker/coordination/coordinator_topics.h"
#include "broker/limits.h"

namespace millrace::broker {

TopicPartitionId ShareClient::coordinator_of(const std::string& group) const {
  const auto* const topic = shard_.metadata.image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) return {};
  return {topic->id,
          offsets_partition_of(group, static_cast<std::int32_t>(topic->partitions.size()))};
}

NodeId ShareClient::leader_of(const TopicPartitionId& id) const {
  const controller::Partition* const state = shard_.metadata.image().partition(id);
  return state == nullptr ? kNoNode : state->leader;
}

/// A request for a partition without a leader fails at the next tick.
ShareClient::Token ShareClient::send_body(const TopicPartitionId& to, const SharePartitionId& about,
                                          ShareBody request, OnBody callback) {
  const Token token = tokens_.next();
  const NodeId leader = leader_of(to);
  const MonotonicTime deadline =
      leader == kNoNode ? shard_.now.mono : shard_.now.mono + kShareRequestTimeout;
  sent_.emplace(token, Sent{to, leader, deadline, std::move(callback)});
  if (leader == kNoNode) return token;
  shard_.output.replica_messages.emplace_back(
      leader, ShareMessage{to, kNoLeaderEpoch, process_, shard_.index.value(), token, about.group,
                           about.partition, std::move(request)});
  return token;
}

void ShareClient::cancel(Token token) {
  local_.erase(token);
  sent_.erase(token);
}

void ShareClient::respond(NodeId node, ShareMessage request, ShareBody response) {
  request.group.clear();
  request.body = std::move(response);
  if (node == shard_.config.node_id) {
    const ShardIndex requester(request.reply_shard);
    shard_.output.send(requester, ShareHostMessage(std::move(request)));
  } else {
    shard_.output.replica_messages.emplace_back(node, std::move(request));
  }
}

void ShareClient::on_response(Token token, AnyResponse response) {
  if (const auto request = local_.extract(token)) request.mapped()(response);
}

void ShareClient::on_response(ShareMessage response) {
  const ShardIndex requester(response.reply_shard);
  if (requester != shard_.index) {
    // An earlier process of this node may have had more shards.
    if (requester.value() < shard_.config.shard_count)
      shard_.output.send(requester, ShareHostMessage(std::move(response)));
    return;
  }
  if (response.session != process_) return;
  if (const auto request = sent_.extract(response.reply_token))
    request.mapped().callback(&response.body);
}

template <class Predicate>
void ShareClient::fail_if(Predicate has_failed) {
  std::vector<Token> failed;
  for (const auto& [token, request] : sent_) {
    if (has_failed(request)) failed.push_back(token);
  }
  for (const Token token : failed) {
    if (const auto request = sent_.extract(token)) request.mapped().callback(nullptr);
  }
}

void ShareClient::on_metadata() {
  fail_if([&](const Sent& request) { return leader_of(request.to) != request.leader; });
}

void ShareClient::on_stream_changed(NodeId node) {
  fail_if([&](const Sent& request) { return request.leader == node; });
}

void ShareClient::on_tick() {
  fail_if([&](const Sent& request) { return request.deadline <= shard_.now.mono; });
}

}  // namespace millrace::broker
