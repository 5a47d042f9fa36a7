#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "broker/partition/transaction_claim.h"
#include "proto/kafka/messages/consumer_group_describe.h"
#include "proto/kafka/messages/consumer_group_heartbeat.h"
#include "proto/kafka/messages/describe_groups.h"
#include "proto/kafka/messages/heartbeat.h"
#include "proto/kafka/messages/join_group.h"
#include "proto/kafka/messages/leave_group.h"
#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/sync_group.h"

/// What handlers ask the coordinator of one group, and what it answers. Requests about offsets come
/// with topics by name, checked before; membership is asked for as Kafka's protocol has it.
namespace millrace::broker {

/// Who asks, as a group remembers its members.
struct GroupClient {
  std::string id;
  std::string host;
  std::string principal{};
  /// False where the client may use its heartbeat interval as the timeout of its heartbeats.
  bool takes_short_intervals = true;
};

using NamedPartition = std::pair<std::string, PartitionIndex>;

/// How far a group has read one partition.
struct CommittedOffset {
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string metadata;
  TimestampMs committed_at = kNoTimestamp;
  /// Zero: not known. A topic that is made again under its name is another one.
  TopicId topic_id = {};
  /// That the client asked for instead of offsets.retention.minutes.
  std::optional<std::chrono::milliseconds> retention = {};

  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};

struct CommitOffsets {
  std::string group_id;
  std::int32_t generation = -1;  // or member epoch; -1: by somebody who is no member
  std::string member_id;
  std::optional<std::string> instance_id;
  std::vector<std::pair<NamedPartition, CommittedOffset>> offsets;
  std::optional<TransactionalWrite> transaction{};  // they count when it commits
};
/// By the place in the request.
struct OffsetErrors {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // of all
  std::vector<kafka::KafkaError> errors;
};

struct FetchOffsets {
  std::string group_id;
  std::optional<std::vector<NamedPartition>> partitions;  // not set: all
  bool requires_stable = false;
  std::string member_id{};  // with member_epoch: of a member of a consumer group
  std::int32_t member_epoch = -1;
};
struct FetchedOffsets {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  std::vector<std::pair<NamedPartition, CommittedOffset>> offsets;
  /// With requires_stable: those of them that a transaction may be about to change.
  std::set<NamedPartition> unstable{};
};

struct DeleteOffsets {
  std::string group_id;
  std::vector<NamedPartition> partitions;
};
struct DescribeGroup {
  std::string group_id;
};
struct DescribeConsumerGroup {
  std::string group_id;
};
struct DeleteGroup {
  std::string group_id;
};

using GroupRequest = std::variant<kafka::JoinGroupRequest, kafka::SyncGroupRequest,
                                  kafka::HeartbeatRequest, kafka::LeaveGroupRequest, CommitOffsets,
                                  FetchOffsets, DeleteOffsets, DescribeGroup, DeleteGroup,
                                  kafka::ConsumerGroupHeartbeatRequest, DescribeConsumerGroup>;
using GroupResponse =
    std::variant<kafka::JoinGroupResponse, kafka::SyncGroupResponse, kafka::HeartbeatResponse,
                 kafka::LeaveGroupResponse, OffsetErrors, FetchedOffsets,
                 kafka::DescribeGroupsResponse::DescribedGroup, kafka::KafkaError,
                 kafka::ConsumerGroupHeartbeatResponse,
                 kafka::ConsumerGroupDescribeResponse::DescribedGroup>;

/// The answer that says nothing but the error.
GroupResponse refusal(const GroupRequest& request, kafka::KafkaError error);

}  // namespace millrace::broker
