#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "broker/limits.h"
#include "broker/share/messages.h"

namespace millrace::broker {

/// The share sessions of a node: for each member, the epoch of its next request and the partitions
/// that it fetches. A session ends when the member closes it, or with the connection that opened
/// it. Owned by the ShareHost of kShareSessionShard. Nothing survives a restart.
class ShareSessions {
 public:
  explicit ShareSessions(std::size_t sessions_max,
                         std::size_t partitions_max = kAllShareSessionsPartitionsMax)
      : sessions_max_(sessions_max), partitions_max_(partitions_max) {}

  /// Leaves the response's lock duration to the caller.
  ShareSessionResponse on_request(const ShareSessionRequest& request);
  /// Ends the connection's sessions, and returns the releases for their members.
  std::vector<ReleaseShareRecords> on_connection_closed(const ShareConnection& connection);

  [[nodiscard]] std::size_t size() const { return sessions_.size(); }

 private:
  struct Session {
    ShareConnection connection;
    std::int32_t next_epoch = 0;
    /// False if the partition is forgotten. The member may still hold records there.
    std::map<TopicPartitionId, bool> is_fetched{};
  };
  using Sessions = std::map<ShareMemberId, Session>;

  ShareOutcome open(const ShareSessionRequest& request);
  ShareOutcome update(const ShareSessionRequest& request, Session& session,
                      std::vector<TopicPartitionId>& added);
  /// Returns all partitions of the session.
  std::vector<TopicPartitionId> close(Sessions::iterator session);

  const std::size_t sessions_max_;
  const std::size_t partitions_max_;
  Sessions sessions_;
  std::set<std::pair<ShareConnection, ShareMemberId>> by_connection_;
  std::size_t partition_count_ = 0;
};

}  // namespace millrace::broker
