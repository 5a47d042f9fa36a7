#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/client.h"

namespace millrace::cli {

/// Notices by a topic's id that the topic was deleted, or deleted and recreated. librdkafka knows a
/// topic only by its name, and would continue at its old offsets in a new topic. One thread.
class TopicMonitor {
 public:
  enum class State : std::uint8_t { kUnchanged, kDeleted, kRecreated };

  /// Looks up the topic's id with `client`. Later lookups use a connection of their own.
  static Answer<TopicMonitor> create(Client& client, const std::string& topic);

  /// Sends a Metadata request. A failed lookup changes nothing, and the next one goes to another
  /// broker. kDeleted and kRecreated are final.
  State refresh();
  /// Calls refresh() if the last lookup is old enough.
  State maybe_refresh();

 private:
  using Clock = std::chrono::steady_clock;

  TopicMonitor(const Client& client, std::string topic, const kafka::MetadataResponse& metadata);

  void set_brokers(const kafka::MetadataResponse& metadata);
  void switch_broker();

  Client client_;
  std::string topic_;
  TopicId topic_id_;
  std::vector<Endpoint> brokers_;
  std::size_t next_broker_ = 0;
  Clock::time_point next_lookup_;
  State state_ = State::kUnchanged;
};

}  // namespace millrace::cli
