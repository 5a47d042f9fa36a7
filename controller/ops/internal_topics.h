#pragma once

#include "controller/ops/ops.h"

namespace millrace::controller {

/// Keeps internal topics compacted, no matter which client creates or alters them: retention would
/// delete committed offsets that are still in use. Sets cleanup.policy in `after`, the topic
/// settings that are to replace `before`. Errors: kInvalidConfig (another policy is requested).
Status keep_compacted(std::string_view topic, const SettingMap& before, SettingMap& after);

/// Internal topics are created when the first client needs them, possibly in a cluster of one node.
/// When brokers join, this raises their replication factor to the configured one, with new replicas
/// on `brokers`. Returns the records that start the reassignments, for one topic at a time.
MetadataTransaction expand_internal_topics(const Context& context, const std::set<NodeId>& brokers);

/// Whether this is one of the internal topics of groups, transactions and share groups.
bool is_coordinator_topic(std::string_view topic);

}  // namespace millrace::controller
