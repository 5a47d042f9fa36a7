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

/// When replicas were last read whole, and which are damaged, as their nodes tell.
class ScrubView {
 public:
  /// Asks the brokers of `metadata` about its topics. One that does not tell is left out.
  ScrubView(Client& client, const kafka::MetadataResponse& metadata);

  /// Fills in scrub_fields() of one partition.
  void add_to(Json& partition, const std::string& topic) const;
  [[nodiscard]] const std::vector<ReplicaDamage>& damage() const { return damage_; }

 private:
  using Key = std::pair<std::string, int>;
  struct State {
    std::size_t replicas = 0;
    std::size_t in_sync = 0;
    std::vector<std::int64_t> scrubbed_ms;  // of the replicas that tell a time
    std::vector<int> damaged;
  };
  void ask(Client& client, const kafka::MetadataResponse& metadata, NodeId node);

  std::map<Key, State> states_;
  std::vector<ReplicaDamage> damage_;
};

std::vector<Field> scrub_fields();

}  // namespace millrace::cli
