#pragma once

#include <string>
#include <vector>

#include "broker/shard_config.h"
#include "proto/kafka/codec/consumer_protocol.h"

namespace millrace::broker {

/// A member of a group of either protocol, as the console shows it.
struct MemberDetails {
  std::string id;
  std::string instance_id;  // empty unless the member is static
  std::string client_id;
  std::string host;
  std::vector<kafka::PartitionsOfTopic> assignment{};  // empty unless the member is a consumer

  friend bool operator==(const MemberDetails&, const MemberDetails&) = default;
};

struct GroupDetails {
  GroupStats stats;
  const char* type = "";        // Kafka's name: classic or consumer
  std::string protocol_type{};  // such as consumer or connect
  std::string assignor{};
  std::vector<MemberDetails> members{};
};

}  // namespace millrace::broker
