#pragma once

#include <absl/functional/any_invocable.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/random.h"
#include "broker/ports.h"
#include "proto/kafka/codec/frame.h"
#include "tests/sim/cluster/broker_process.h"
#include "tests/sim/cluster/cluster_oracle.h"
#include "tests/sim/cluster/scheduler.h"

namespace millrace::sim {

/// request.timeout.ms of a client.
inline constexpr Duration kRequestTimeout = std::chrono::milliseconds(3'000);

/// What clients have of the cluster.
struct ClientSurroundings {
  Scheduler& scheduler;
  ClusterOracle& oracle;
  /// Null while it does not run.
  std::function<BrokerProcess*(NodeId)> process;
  /// For a trace.
  std::function<void(const std::string&)> say;
  std::vector<NodeId> brokers;  // that clients are told to begin with
  std::string topic;
  TopicId topic_id;
  bool is_compacted = false;  // the topic: records have keys
  bool is_orderly = false;    // see ClusterPlan: what acks=1 has acknowledged stays
  /// By the committed metadata, which no client can know: only for judging answers.
  std::function<NodeId(std::string_view topic, PartitionIndex)> leader_of;
};

/// One connection of a client to one broker: requests arrive in order, and answers too. When it
/// breaks, all that wait for an answer get none.
class ClientConnection final : public BrokerProcess::Client,
                               public std::enable_shared_from_this<ClientConnection> {
 public:
  /// Nothing: the connection broke, or the answer took too long.
  using Done = absl::AnyInvocable<void(std::optional<SharedBytes>)>;

  ClientConnection(const ClientSurroundings& around, Random random, NodeId broker)
      : around_(around), random_(random), broker_(broker) {}

  void send(SharedBytes frame, Done done, Duration timeout);
  [[nodiscard]] bool is_open() const { return !is_broken_; }

  void on_reply(std::uint64_t sequence, broker::Reply reply) override;
  void on_reset() override;

 private:
  void arrive(std::uint64_t sequence, SharedBytes frame);
  void answer(std::uint64_t sequence, const broker::Reply& reply);
  void break_off();
  Duration delay() { return Duration(random_.between(20'000, 400'000)); }

  const ClientSurroundings& around_;
  Random random_;
  const NodeId broker_;
  std::uint64_t life_ = 0;  // of the broker's process
  broker::ConnectionId id_;
  bool is_broken_ = false;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t next_answer_ = 0;
  std::map<std::uint64_t, Done> waiting_;
  std::map<std::uint64_t, broker::Reply> early_;  // answered before an earlier request
  InOrder to_broker_;
  InOrder from_broker_;
};

/// What every client does: finds leaders, and speaks Kafka's protocol with brokers.
class ClusterClient {
 public:
  struct Leader {
    NodeId node;
    LeaderEpoch epoch;
  };

  ClusterClient(const ClientSurroundings& around, Random random)
      : around_(around), random_(random) {}

  template <class Response, class Request>
  void ask(NodeId to, std::int16_t version, const Request& request,
           absl::AnyInvocable<void(std::optional<Response>)> done,
           Duration timeout = kRequestTimeout) {
    auto frame = kafka::encode_request(kCorrelation, "sim", version, request);
    CHECK_MSG(frame, to_string(frame.error()));
    connection(to).send(
        SharedBytes::own(frame->flatten()),
        [version, done = std::move(done)](auto bytes) mutable {
          done(bytes ? std::optional(decode<Response>(*bytes, version)) : std::nullopt);
        },
        timeout);
  }
  /// Asks somebody. Nothing when nobody leads, or it could not be learned.
  void find_leader(PartitionIndex partition, absl::AnyInvocable<void(std::optional<Leader>)> done);

  [[nodiscard]] bool is_connected(NodeId to) const {
    const auto found = connections_.find(to);
    return found != connections_.end() && found->second->is_open();
  }
  [[nodiscard]] const ClientSurroundings& around() const { return around_; }
  [[nodiscard]] Random& random() { return random_; }

 private:
  static constexpr std::int32_t kCorrelation = 7;

  template <class Response>
  static Response decode(const SharedBytes& bytes, std::int16_t version) {
    kafka::Reader reader(bytes);
    const auto header =
        kafka::decode_response_header(reader, kafka::api_info(Response::kApiKey), version);
    CHECK(header && header->correlation_id == kCorrelation);
    auto response = Response::decode(reader, version);
    CHECK_MSG(response, to_string(response.error()));
    return std::move(*response);
  }
  ClientConnection& connection(NodeId to);

  const ClientSurroundings& around_;
  Random random_;
  std::map<NodeId, std::shared_ptr<ClientConnection>> connections_;
  /// Of each partition, the newest that it was told of: who says less has not heard yet (KIP-320).
  std::map<PartitionIndex, LeaderEpoch> epochs_;
};

}  // namespace millrace::sim
