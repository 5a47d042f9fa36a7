#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/kafka_listener/acceptor.h"
#include "node/kafka_listener/connection_set.h"

namespace millrace::node {

class ListenerTls;

/// One entry of `listeners`, bound.
struct BoundListener {
  std::string name;  // as in the listener map, e.g. PLAINTEXT
  bool requires_authentication = false;
  ListeningSocket socket;
  std::shared_ptr<ListenerTls> tls = nullptr;  // null: plain text
};

/// The Kafka protocol's connections: acceptors on the first loop, a ConnectionSet on every loop. A
/// new connection goes to the loop that has the fewest.
///
/// Owner: the assembly. Create it and destroy it while the loops do not run; the calls in between
/// say where they belong.
class KafkaListener {
 public:
  struct Options {
    ConnectionLimits limits;
    AdmissionLimits admission;
    QuotaBursts bursts;
    ClientMemory memory = ClientMemory();
    /// What the kernel may hold for one connection without having sent it; 0: its default.
    int unsent_bytes_max = 0;
  };
  /// A loop and who handles the requests of its connections.
  struct Part {
    Loop* loop;
    RequestHandler* handler;
  };
  struct Stats {
    std::size_t connections;
    std::uint64_t created;
    std::uint64_t closed_for_error;
    std::uint64_t memory_used;
    std::map<std::string, std::uint64_t> refusals{};  // by the name of the limit
  };

  /// Takes the memory of frames from `pool`.
  KafkaListener(const Clock& clock, Options options, std::shared_ptr<BlockPool> pool,
                const std::vector<Part>& parts);
  ~KafkaListener();

  /// Any thread: begins to accept on these sockets and to keep time.
  void start(std::vector<BoundListener> listeners);
  /// Only on the loop of `part`.
  void reply(std::size_t part, broker::RequestId request, broker::Reply reply);
  /// Any thread: for connections from now on.
  void set_connection_limits(AdmissionLimits limits);
  /// Any thread.
  void set_quotas(const std::shared_ptr<const controller::Quotas>& quotas);
  /// Any thread may use the result.
  [[nodiscard]] ClientQuotas& client_quotas() const { return *quotas_; }
  [[nodiscard]] const ClientMemory& memory() const { return options_.memory; }
  /// Any thread: no further connections, no further requests; connections close as their replies
  /// are written.
  void drain();
  /// Any thread: closes what is left.
  void close_all();

  /// Any thread.
  [[nodiscard]] Stats stats() const;
  [[nodiscard]] MonotonicTime last_request_at() const;
  /// Only on the loop of `part`.
  [[nodiscard]] ConnectionSample sample(std::size_t part) const;
  /// Returns the part of sample() that has the total times of Produce requests.
  [[nodiscard]] DurationHistogram produce_times(std::size_t part) const;

 private:
  struct LoopPart;

  void keep_time(LoopPart& part);
  void resume_soon(LoopPart& part);
  static void end_throttles_at(LoopPart& part, MonotonicTime when);
  void adopt(const BoundListener& listener, int descriptor, std::string ip);
  LoopPart& emptiest();

  const Clock& clock_;
  const Options options_;
  const std::shared_ptr<Admission> admission_;
  const std::shared_ptr<BlockPool> pool_;
  const std::shared_ptr<ClientQuotas> quotas_;
  std::vector<std::unique_ptr<LoopPart>> parts_;
  std::vector<std::unique_ptr<Acceptor>> acceptors_;  // on the first part's loop
  std::atomic<std::uint64_t> connections_created_ = 0;
};

}  // namespace millrace::node
