#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "proto/kafka/messages/share_fetch.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/share/share_oracle.h"

namespace millrace::sim {

/// A share group in one partition, as its simulated members know it.
struct SharedQueue {
  std::string group;
  std::string topic;
  TopicPartitionId id;
  ShareOracle oracle;
  /// Returns the partition's committed leader epoch if the node leads in it and knows that.
  std::function<std::optional<LeaderEpoch>(NodeId)> current_epoch_on;
  /// Sees each record that a member has acquired, if set.
  std::function<void(ByteView value)> on_record = nullptr;
  /// Set if the timestamps of the topic's records are the times of their writes.
  std::optional<std::chrono::milliseconds> delay{};
};

/// A member of a share group that works on one partition. It accepts, rejects, releases and renews
/// records, holds some past their locks, drops its connection, and repeats acknowledgements whose
/// outcome it does not know. Owner: the ShareScenario.
class SimShareMember {
 public:
  static constexpr Duration kLockDuration = std::chrono::milliseconds(1'500);

  /// Without `first_node`, the member begins to fetch at any broker.
  SimShareMember(const ClientSurroundings& around, Random random, SharedQueue& queue,
                 std::string id, NodeId first_node);

  /// From now on the member accepts every record at once.
  void calm() { is_restless_ = false; }
  /// The member sends nothing more.
  void vanish() { is_gone_ = true; }
  [[nodiscard]] std::string describe() const;

 private:
  struct Held {
    broker::AcquiredRange range;
    broker::AcknowledgeType type = broker::AcknowledgeType::kAccept;
  };
  /// A state in which the member's locks are certain.
  struct Tenure {
    LeaderEpoch leader_epoch;
    MonotonicTime lock_end;
  };

  void heartbeat();
  void next();
  void go_on(Duration pause);
  void end_session(bool is_node_wrong);
  void fetch();
  void on_fetched(const kafka::ShareFetchResponse& response, ShareOracle::Moment fetched_at,
                  std::optional<Tenure> tenure);
  void take(const kafka::ShareFetchResponse::PartitionData& data, ShareOracle::Moment fetched_at);
  void choose_types();
  template <class Request>
  Request make_request();
  void acknowledge();
  void on_acknowledged(kafka::KafkaError error);
  [[nodiscard]] NodeId any_broker();
  [[nodiscard]] Scheduler& scheduler() const { return fetcher_.around().scheduler; }

  ClusterClient heartbeats_;
  ClusterClient fetcher_;
  Random random_;
  SharedQueue& queue_;
  const std::string id_;
  bool is_restless_ = true;
  bool is_gone_ = false;
  NodeId coordinator_ = kNoNode;
  std::int32_t member_epoch_ = 0;
  NodeId node_;
  std::int32_t session_epoch_ = 0;
  std::vector<Held> held_;           // ascending
  MonotonicTime earliest_lock_end_;  // of the records of the last fetch
  MonotonicTime earliest_failure_;   // of the delivery of `held_`
  std::optional<Tenure> tenure_;
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
};

}  // namespace millrace::sim
