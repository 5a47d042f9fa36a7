#pragma once

#include <set>

#include "proto/kafka/messages/join_group.h"
#include "proto/kafka/messages/sync_group.h"

namespace millrace::sim {

/// Encodes the subscription of a classic member to GroupMember::kTopic.
SharedBytes subscription_with(const std::set<PartitionIndex>& owned);

/// Assigns round-robin, but leaves out partitions that another member owns and must revoke first.
void assign_cooperatively(const kafka::JoinGroupResponse& joined, std::int32_t partitions,
                          kafka::SyncGroupRequest& request);

}  // namespace millrace::sim
