#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "broker/groups/group_requests.h"
#include "broker/groups/group_store.h"
#include "broker/replication/messages.h"
#include "broker/reply_address.h"

/// The messages to and from the group coordinators of a shard.
namespace millrace::broker {

/// A request about one group, sent to the shard that hosts the group's partition of
/// __consumer_offsets.
struct GroupCoordinatorRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;  // of __consumer_offsets
  GroupClient client;
  std::int16_t version = 0;
  GroupRequest request;
};
struct GroupCoordinatorResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  GroupResponse response;
};
/// Lists the groups that a shard coordinates and that are in one of `states`, or all the shard's
/// groups if `states` is empty.
struct ShardGroupsRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  std::vector<std::string> states;
};
struct ShardGroupsResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  kafka::KafkaError error = kafka::KafkaError::kNone;
  std::vector<kafka::ListGroupsResponse::ListedGroup> groups;
};

/// Any message to or from a group coordinator. A response with a token goes to the component that
/// sent the request; GroupHost handles the other messages.
struct GroupCoordinatorMessage
    : std::variant<GroupCoordinatorRequest, GroupCoordinatorResponse, ShardGroupsRequest,
                   ShardGroupsResponse, GroupStoreDone, LagResponse> {
  using variant::variant;
};

}  // namespace millrace::broker
