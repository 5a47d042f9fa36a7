#include "broker/handler_support/internal_topics.h"

#include <algorithm>
#include <string>

#include "broker/coordination/coordinator_topics.h"

namespace millrace::broker {

namespace {

/// Returns the command that creates the compacted internal topic `name`. The partition count,
/// replication factor and segment size come from the settings that begin with `prefix`, such as
/// "offsets.topic.".
controller::CreateTopics coordinator_topic(const MetadataView& metadata, const char* name,
                                           const std::string& prefix) {
  const Settings& settings = metadata.settings();
  const auto nodes = static_cast<std::int64_t>(metadata.image().brokers().size());
  controller::CreateTopics create;
  auto& topic = create.topics.emplace_back();
  topic.name = name;
  topic.partitions = static_cast<std::int32_t>(settings.get_long(prefix + "num.partitions"));
  topic.replication_factor =
      static_cast<std::int16_t>(std::min(nodes, settings.get_long(prefix + "replication.factor")));
  // Compacted, because retention would delete a key that has not been written for a while.
  topic.configs = {{"cleanup.policy", "compact"},
                   {"segment.bytes", settings.text(prefix + "segment.bytes")}};
  return create;
}

controller::CreateTopics topic_with_min_isr(const MetadataView& metadata, const char* name,
                                            const std::string& prefix) {
  auto create = coordinator_topic(metadata, name, prefix);
  create.topics.front().configs.emplace_back("min.insync.replicas",
                                             metadata.settings().text(prefix + "min.isr"));
  return create;
}

}  // namespace

controller::CreateTopics offsets_topic(const MetadataView& metadata) {
  return coordinator_topic(metadata, kOffsetsTopic, "offsets.topic.");
}

controller::CreateTopics transactions_topic(const MetadataView& metadata) {
  return topic_with_min_isr(metadata, kTransactionsTopic, "transaction.state.log.");
}

controller::CreateTopics share_state_topic(const MetadataView& metadata) {
  return topic_with_min_isr(metadata, kShareStateTopic, "share.coordinator.state.topic.");
}

}  // namespace millrace::broker
