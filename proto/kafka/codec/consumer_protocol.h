#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

/// What consumers put into the opaque fields of JoinGroup and SyncGroup. Fields behind the topics
/// that are missing or malformed read as empty: clients differ in what they write there.
namespace millrace::kafka {

struct PartitionsOfTopic {
  std::string topic;
  std::vector<PartitionIndex> partitions;

  friend bool operator==(const PartitionsOfTopic&, const PartitionsOfTopic&) = default;
};

struct ConsumerSubscription {
  std::int16_t version = 0;
  std::vector<std::string> topics;
  std::vector<PartitionsOfTopic> owned;  // from version 1
  std::optional<std::string> rack;       // from version 3
};

struct ConsumerAssignment {
  std::vector<PartitionsOfTopic> topics;
  bool has_user_data = false;  // for an assignor in the client, as Kafka Streams has one
};

/// Returns nothing if the bytes are not a valid subscription.
std::optional<ConsumerSubscription> decode_subscription(const SharedBytes& bytes);
/// Version 0.
SharedBytes encode_subscription(const std::vector<std::string>& topics);

/// Empty input is an empty assignment. Returns nothing if the bytes are not a valid assignment.
std::optional<ConsumerAssignment> decode_assignment(const SharedBytes& bytes);
/// Encodes the assignment for a member whose subscription has this version.
SharedBytes encode_assignment(const std::vector<PartitionsOfTopic>& topics, std::int16_t version);

}  // namespace millrace::kafka
