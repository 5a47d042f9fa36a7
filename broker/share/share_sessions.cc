#include "broker/share/share_sessions.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "broker/limits.h"

namespace millrace::broker {

using kafka::KafkaError;

ShareSessionResponse ShareSessions::on_request(const ShareSessionRequest& request) {
  ShareSessionResponse response{request.reply_to.token};
  if (request.epoch == kOpeningSessionEpoch) response.outcome = open(request);
  if (response.outcome.is_error()) return response;
  const auto session = sessions_.find(request.who);
  if (session == sessions_.end()) {
    response.outcome = {KafkaError::kShareSessionNotFound,
                        "the member has no share session on this node; open one with epoch 0"};
  } else if (request.epoch == kClosingSessionEpoch) {
    response.partitions = close(session);
  } else {
    response.outcome = update(request, session->second, response.added);
    if (response.outcome.is_error() || !request.needs_partitions) return response;
    for (const auto& [id, is_fetched] : session->second.is_fetched) {
      if (is_fetched) response.partitions.push_back(id);
    }
  }
  return response;
}

/// A member that replaces its session keeps its records.
ShareOutcome ShareSessions::open(const ShareSessionRequest& request) {
  if (sessions_.size() >= sessions_max_ && !sessions_.contains(request.who)) {
    return {KafkaError::kShareSessionLimitReached,
            fmt::format("this node has {} share sessions already; raise "
                        "group.share.max.share.sessions, or run fewer members",
                        sessions_max_)};
  }
  Session& session = sessions_[request.who];
  by_connection_.erase({session.connection, request.who});
  session.connection = {request.reply_to.shard, request.connection};
  by_connection_.emplace(session.connection, request.who);
  session.next_epoch = kOpeningSessionEpoch;
  for (auto& [id, is_fetched] : session.is_fetched) is_fetched = false;
  return {};
}

ShareOutcome ShareSessions::update(const ShareSessionRequest& request, Session& session,
                                   std::vector<TopicPartitionId>& added) {
  if (request.epoch != session.next_epoch) {
    return {KafkaError::kInvalidShareSessionEpoch,
            fmt::format("the share session expects epoch {}, not {}; open a new one with epoch 0",
                        session.next_epoch, request.epoch)};
  }
  const auto new_count = static_cast<std::size_t>(std::ranges::count_if(
      request.added, [&](const auto& id) { return !session.is_fetched.contains(id); }));
  if (session.is_fetched.size() + new_count > kShareSessionPartitionsMax) {
    return {KafkaError::kShareSessionLimitReached,
            fmt::format("the share session would have more than {} partitions; subscribe the "
                        "member to fewer topics",
                        kShareSessionPartitionsMax)};
  }
  if (partition_count_ + new_count > partitions_max_) {
    return {KafkaError::kShareSessionLimitReached,
            fmt::format("the share sessions of this node would have more than {} partitions; run "
                        "fewer members, or subscribe them to fewer topics",
                        partitions_max_)};
  }
  partition_count_ -= session.is_fetched.size();
  for (const TopicPartitionId& id : request.added) {
    if (!std::exchange(session.is_fetched[id], true)) added.push_back(id);
  }
  partition_count_ += session.is_fetched.size();
  for (const TopicPartitionId& id : request.forgotten) {
    if (const auto found = session.is_fetched.find(id); found != session.is_fetched.end())
      found->second = false;
  }
  const bool is_last = request.epoch == std::numeric_limits<std::int32_t>::max();
  session.next_epoch = is_last ? 1 : request.epoch + 1;
  return {};
}

std::vector<TopicPartitionId> ShareSessions::close(Sessions::iterator session) {
  std::vector<TopicPartitionId> partitions;
  for (const auto& [id, is_fetched] : session->second.is_fetched) partitions.push_back(id);
  partition_count_ -= partitions.size();
  by_connection_.erase({session->second.connection, session->first});
  sessions_.erase(session);
  return partitions;
}

std::vector<ReleaseShareRecords> ShareSessions::on_connection_closed(
    const ShareConnection& connection) {
  std::vector<ReleaseShareRecords> releases;
  for (;;) {
    const auto next = by_connection_.lower_bound({connection, {}});
    if (next == by_connection_.end() || next->first != connection) return releases;
    const ShareMemberId who = next->second;
    for (const TopicPartitionId& id : close(sessions_.find(who))) releases.push_back({who, id});
  }
}

}  // namespace millrace::broker
