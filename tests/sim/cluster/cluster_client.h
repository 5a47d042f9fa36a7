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

/// What the simulated clients share, and their access to the cluster.
struct ClientSurroundings {
  Scheduler& scheduler;
  ClusterOracle& oracle;
  LeaseOracle& leases;
  /// Returns the broker's process, or null while the broker is down.
  std::function<BrokerProcess*(NodeId)> process;
  /// Writes a line to the trace.
  std::function<void(const std::string&)> say;
  std::vector<NodeId> brokers;  // the bootstrap servers
  std::string topic;
  TopicId topic_id;
  bool is_compacted = false;  // if so, records have keys
  bool is_orderly = false;    // see ClusterPlan: records acknowledged with acks=1 are never lost
  /// Returns the leader according to the committed metadata. A real client cannot know this, so it
  /// is only for checking responses.
  std::function<NodeId(std::string_view topic, PartitionIndex)> leader_of;
};

/// A client's connection to one broker. Requests and responses arrive in order. When the connection
/// breaks, all requests in flight fail.
class ClientConnection final : public BrokerProcess::Client,
                               public std::enable_shared_from_this<ClientConnection> {
 public:
  /// Receives the response, or nullopt if the connection broke or the request timed out.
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

/// The part common to all simulated clients: finds leaders and sends Kafka requests to brokers.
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
  /// Sends a Metadata request to some broker. `done` receives nullopt if the partition has no
  /// leader or the lookup failed.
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
  /// The highest leader epoch seen for each partition. Metadata with a lower one is stale
  /// (KIP-320).
  std::map<PartitionIndex, LeaderEpoch> epochs_;
};

}  // namespace millrace::sim
