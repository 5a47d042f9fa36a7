#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// Consumes partitions of the main topic from one broker, with or without a session id, and checks
/// that the broker's session misses no change (I13). Before and after each fetch it scans all
/// partitions, with a request that skips none. All three requests share a connection, so a change
/// that the first scan has seen has reached the session too.
class SessionChecker {
 public:
  SessionChecker(const ClientSurroundings& around, Random random, std::int32_t partition_count);

  void finish() { is_finishing_ = true; }

 private:
  /// What a response says about a partition.
  struct Seen {
    kafka::KafkaError error = kafka::KafkaError::kNone;
    Offset high_watermark = kNoOffset;
    Offset log_start = kNoOffset;
    Offset records_end = kNoOffset;  // if there are records
  };
  using Scan = std::map<PartitionIndex, Seen>;

  static Scan seen_in(const kafka::FetchResponse& response);
  void begin_session();
  void begin_round();
  [[nodiscard]] kafka::FetchRequest request_for(const std::map<PartitionIndex, Offset>& from) const;
  template <class Next>
  void scan(Next next);
  void fetch(Scan before);
  void compare(const Scan& before, const Scan& fetched, const Scan& after);
  void advance(const Scan& fetched);
  void pause_and(void (SessionChecker::*next)());

  ClusterClient client_;
  const std::int32_t partition_count_;
  NodeId node_;
  bool uses_session_id_ = false;
  bool read_committed_ = false;
  std::int32_t min_bytes_ = 1;
  std::int32_t session_id_ = 0;
  std::int32_t session_epoch_ = 0;
  std::int32_t scan_session_id_ = 0;
  std::map<PartitionIndex, Offset> positions_;
  std::map<PartitionIndex, Offset> sent_positions_;  // as the broker's session has them
  Scan known_;                                       // from all responses of the session
  std::map<PartitionIndex, int> suspicious_rounds_;  // in a row
  bool is_finishing_ = false;
};

}  // namespace millrace::sim
