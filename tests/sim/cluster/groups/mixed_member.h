#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/consumer_group_heartbeat.h"
#include "proto/kafka/messages/join_group.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/groups/mixed_group_oracle.h"

namespace millrace::sim {

/// A consumer that uses the protocol of KIP-848. In some runs, restarts switch it between that and
/// the classic protocol. It commits increasing offsets, also for revoked partitions. Until calm()
/// is called, it also leaves, crashes, or pauses beyond its session timeout.
class MixedMember {
 public:
  static constexpr const char* kGroup = "mixed";
  static constexpr std::int32_t kSessionMs = 2'000;
  static constexpr std::int32_t kRebalanceMs = 3'000;

  /// What all members of a run have in common.
  struct Plan {
    TopicId topic_id;  // of GroupMember::kTopic
    std::int32_t partitions = 0;
    /// How often members restart with the other protocol; never if unset.
    std::optional<Duration> protocol_period;
  };

  MixedMember(const ClientSurroundings& around, Random random, MixedGroupOracle& oracle, int number,
              Plan plan);

  /// The member stops leaving, crashing and pausing.
  void calm() { is_restless_ = false; }
  /// The member stops permanently, without leaving the group.
  void vanish_for_good();

  struct Assignment {
    std::int32_t epoch = 0;
    std::set<PartitionIndex> partitions;
  };
  /// Returns nullopt while the consumer is not a member, or has not finished its part of a
  /// rebalance.
  [[nodiscard]] std::optional<Assignment> assignment() const;
  [[nodiscard]] std::string describe() const;

 private:
  /// The state of one consumer process, which a restart loses.
  struct Process {
    bool is_classic = false;
    std::string id;
    MixedGroupOracle::Moment joined;
    std::int32_t epoch = 0;
    bool must_join = true;
    bool must_send_all = true;  // fields of its next heartbeat
    std::set<PartitionIndex> assigned;
    /// The partitions being read: the assigned ones whose offsets are known, and those not yet
    /// revoked.
    std::map<PartitionIndex, Offset> positions;
    /// The last commit before partitions were revoked. The member sends it again later.
    std::optional<std::pair<std::int32_t, std::map<PartitionIndex, Offset>>> old_commit;
    /// The send time of the last classic Heartbeat that this coordinator accepted.
    std::optional<MonotonicTime> heartbeat_at;
    /// The session lasts at least until this time: a commit has proved that the coordinator that
    /// accepted the heartbeat was the current one.
    MonotonicTime known_until;
  };

  void start_process();
  void go_on(Duration pause);
  void next();
  void find_coordinator();
  void on_assigned(std::set<PartitionIndex> partitions);
  [[nodiscard]] bool has_to_give_up() const;
  void give_up();
  void fetch_offsets();
  void commit(std::int32_t epoch, const std::map<PartitionIndex, Offset>& offsets, bool is_old);
  void heartbeat();
  void on_heartbeat(const kafka::ConsumerGroupHeartbeatResponse& response);
  void leave();
  void do_something_odd();
  void lose_partitions();
  [[nodiscard]] bool wants_classic() const;
  /// Handles the error as a client would. Returns true if there is no error.
  bool is_well(kafka::KafkaError error);
  Duration pause(std::int64_t most_ms) {
    return Duration(client_.random().between(0, most_ms * 1'000'000));
  }
  [[nodiscard]] MonotonicTime now() const { return client_.around().scheduler.now(); }

  // The classic protocol.
  void join();
  void sync(const kafka::JoinGroupResponse& joined);
  void classic_heartbeat();
  void classic_leave();

  /// Sends a request. Calls `done` only if the consumer process has not ended in the meantime.
  template <class Response, class Request, class Done>
  void ask(std::int16_t version, const Request& request, Done done) {
    // The coordinator responds to JoinGroup only when all members have joined.
    const Duration timeout =
        kRequestTimeout + std::chrono::milliseconds(std::is_same_v<Request, kafka::JoinGroupRequest>
                                                        ? 2 * kRebalanceMs
                                                        : 0);
    client_.ask<Response>(
        *coordinator_, version, request,
        [this, life = life_, done = std::move(done)](std::optional<Response> response) mutable {
          if (life != life_) return;
          if (!response) is_well(kafka::KafkaError::kCoordinatorNotAvailable);
          done(std::move(response));
        },
        timeout);
  }

  ClusterClient client_;
  MixedGroupOracle& oracle_;
  const int number_;
  const Plan plan_;
  const std::optional<std::string> instance_;
  const bool uses_pattern_;
  const bool prefers_range_;
  const bool is_eager_;  // as a classic member, it revokes all partitions before it joins
  /// Like librdkafka: some heartbeats time out even on a healthy network, and the member repeats
  /// them without adding the other fields.
  const bool repeats_heartbeats_;
  bool is_restless_ = true;
  std::uint64_t life_ = 0;
  std::optional<NodeId> coordinator_;
  Process process_;
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
};

}  // namespace millrace::sim
