#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/topic_items.h"
#include "cli/output/json.h"
#include "cli/output/shape.h"
#include "health/cluster_snapshot.h"

namespace millrace::cli {

using health::ReplicaDamage;

/// When each replica was last fully scrubbed, and which replicas are corrupt, as reported by their
/// brokers.
class ScrubView {
 public:
  /// Sends DescribeLogDirs for the topics of `metadata` to its brokers. Skips a broker that does
  /// not respond.
  ScrubView(Client& client, const kafka::MetadataResponse& metadata);

  /// Fills in scrub_fields() of one partition.
  void add_to(Json& partition, const std::string& topic) const;
  [[nodiscard]] const std::vector<ReplicaDamage>& damage() const { return damage_; }

 private:
  using Key = std::pair<std::string, int>;
  struct State {
    std::size_t replicas = 0;
    std::size_t in_sync = 0;
    std::vector<std::int64_t> scrubbed_ms;  // of the replicas that report a time
    std::vector<int> damaged;
  };
  void ask(Client& client, const kafka::MetadataResponse& metadata, NodeId node);

  std::map<Key, State> states_;
  std::vector<ReplicaDamage> damage_;
};

std::vector<Field> scrub_fields();

}  // namespace millrace::cli
