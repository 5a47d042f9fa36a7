#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/records/record.h"
#include "proto/kafka/messages/share_fetch.h"

namespace millrace::cli {

/// A member's share session with one node, for one topic.
class ShareSession {
 public:
  struct Member {
    std::string group;
    std::string id;
    std::string topic;
    TopicId topic_id;
  };

  ShareSession(SessionPtr node, Member member)
      : node_(std::move(node)), member_(std::move(member)) {}

  /// Acquires records. Returns false if the session has ended or the node no longer leads a
  /// partition.
  Answer<bool> fetch(const std::vector<PartitionIndex>& partitions, std::int32_t records_max,
                     std::int32_t wait_ms, std::deque<Record>& into);
  /// Accepts the records of the last fetch. After an error they may be delivered again.
  Answer<void> accept();
  /// Ends the session, which releases the records that have not been accepted.
  void close();
  [[nodiscard]] bool has_records() const { return !held_.empty(); }

 private:
  using Ranges = std::vector<kafka::ShareFetchResponse::AcquiredRecords>;

  Answer<void> take(const kafka::ShareFetchResponse::PartitionData& data, std::deque<Record>& into);
  [[nodiscard]] Problem refusal(const char* action, kafka::KafkaError error,
                                const std::optional<std::string>& message) const;

  SessionPtr node_;
  Member member_;
  std::int32_t epoch_ = 0;
  std::vector<PartitionIndex> partitions_;
  std::map<PartitionIndex, Ranges> held_;
};

}  // namespace millrace::cli
