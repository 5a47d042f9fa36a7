#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/join_group.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/groups/group_oracle.h"

namespace millrace::sim {

/// A consumer that uses the classic group protocol as a client library does: it joins, receives
/// partitions and commits increasing offsets for them. Until calm() is called, it also leaves,
/// crashes and restarts, or pauses beyond its session timeout and then continues unaware.
class GroupMember {
 public:
  static constexpr const char* kTopic = "shared";
  static constexpr const char* kGroup = "readers";

  GroupMember(const ClientSurroundings& around, Random random, GroupOracle& oracle, int number,
              std::int32_t partitions);

  /// The member stops leaving, crashing and pausing.
  void calm() { is_restless_ = false; }
  /// The member stops permanently, without LeaveGroup.
  void vanish_for_good();

  struct Assignment {
    std::int32_t generation = 0;
    std::vector<PartitionIndex> partitions;
  };
  /// Returns nullopt while the consumer is not a member, or has not committed in this generation.
  [[nodiscard]] std::optional<Assignment> assignment() const;
  [[nodiscard]] std::string describe() const;

 private:
  void go_on(Duration pause);
  void next();
  void find_coordinator();
  void join();
  void on_joined(const std::optional<kafka::JoinGroupResponse>& response);
  void sync(const kafka::JoinGroupResponse& joined);
  void fetch_offsets();
  void commit();
  void heartbeat();
  void leave();
  void do_something_odd();
  void forget_membership();
  /// Handles the error as a client would. Returns true if there is no error.
  bool is_well(kafka::KafkaError error);

  /// Sends a request. Calls `done` only if the member has not crashed in the meantime.
  template <class Response, class Request, class Done>
  void ask(std::int16_t version, const Request& request, Done done);

  ClusterClient client_;
  GroupOracle& oracle_;
  const int number_;
  const std::int32_t partition_count_;
  const std::optional<std::string> instance_;
  bool is_restless_ = true;
  std::uint64_t life_ = 0;
  std::optional<NodeId> coordinator_;
  std::string id_;
  std::int32_t generation_ = -1;
  bool is_member_ = false;
  std::optional<std::map<PartitionIndex, Offset>> positions_;  // set by OffsetFetch
  std::vector<PartitionIndex> held_;
  std::int32_t committed_in_ = -1;  // generation
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
};

}  // namespace millrace::sim
