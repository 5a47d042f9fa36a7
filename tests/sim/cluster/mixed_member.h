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
#include "tests/sim/cluster/mixed_group_oracle.h"

namespace millrace::sim {

/// A consumer that uses the protocol of KIP-848, and in some runs is restarted back and forth
/// between that and the classic one. It commits growing offsets, also of partitions that it has
/// given up. While it is restless it leaves, vanishes, or stands still for longer than its session.
class MixedMember {
 public:
  static constexpr const char* kGroup = "mixed";
  static constexpr std::int32_t kSessionMs = 2'000;
  static constexpr std::int32_t kRebalanceMs = 3'000;

  /// What all members of a run have in common.
  struct Plan {
    TopicId topic_id;  // of GroupMember::kTopic
    std::int32_t partitions = 0;
    /// They are restarted into the other protocol this often; never without it.
    std::optional<Duration> protocol_period;
  };

  MixedMember(const ClientSurroundings& around, Random random, MixedGroupOracle& oracle, int number,
              Plan plan);

  /// It only does its work from now on.
  void calm() { is_restless_ = false; }
  /// It stops without a word.
  void vanish_for_good();

  struct Assignment {
    std::int32_t epoch = 0;
    std::set<PartitionIndex> partitions;
  };
  /// Nothing while it is no member, or has something to do for a rebalance.
  [[nodiscard]] std::optional<Assignment> assignment() const;
  [[nodiscard]] std::string describe() const;

 private:
  /// What one process knows.
  struct Process {
    bool is_classic = false;
    std::string id;
    MixedGroupOracle::Moment joined;
    std::int32_t epoch = 0;
    bool must_join = true;
    bool must_send_all = true;  // fields of its next heartbeat
    std::set<PartitionIndex> assigned;
    /// What it reads: the assigned partitions whose offsets it knows, and those that it has yet to
    /// give up.
    std::map<PartitionIndex, Offset> positions;
    /// Its last commit before it gave up partitions, which it sends again some time.
    std::optional<std::pair<std::int32_t, std::map<PartitionIndex, Offset>>> old_commit;
    /// When it sent the last classic Heartbeat that this coordinator took.
    std::optional<MonotonicTime> heartbeat_at;
    /// A commit has shown that it was the real coordinator: the session lasts until this at least.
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
  void on_heartbeat(const std::optional<kafka::ConsumerGroupHeartbeatResponse>& response);
  void leave();
  void do_something_odd();
  void lose_partitions();
  [[nodiscard]] bool wants_classic() const;
  /// What a client does about an error; true when there is none.
  bool is_well(kafka::KafkaError error);
  Duration pause(std::int64_t most_ms) {
    return Duration(client_.random().between(0, most_ms * 1'000'000));
  }
  [[nodiscard]] MonotonicTime now() const { return client_.around().scheduler.now(); }

  // mixed_member_classic.cc
  void join();
  void sync(const kafka::JoinGroupResponse& joined);
  void classic_heartbeat();
  void classic_leave();

  /// The answer only when the process has not ended since.
  template <class Response, class Request, class Done>
  void ask(std::int16_t version, const Request& request, Done done) {
    // A classic join is answered when everybody has joined.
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
  const bool is_eager_;  // as a classic member it gives up everything before it joins
  bool is_restless_ = true;
  std::uint64_t life_ = 0;
  std::optional<NodeId> coordinator_;
  Process process_;
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
};

}  // namespace millrace::sim
