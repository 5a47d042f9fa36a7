#pragma once

#include "broker/groups/group.h"
#include "broker/groups/group_requests.h"

namespace millrace::broker {

struct ChosenCopies {
  std::vector<std::pair<NamedPartition, CommittedOffset>> offsets{};
  /// Why others were left out. NON_EMPTY_GROUP: the group has members. DUPLICATE_RESOURCE,
  /// UNSTABLE_OFFSET_COMMIT: a client has committed here. OFFSET_OUT_OF_RANGE: the same, but the
  /// group has also made progress at the source.
  kafka::KafkaError error = kafka::KafkaError::kNone;

  /// The error that the mirror has to learn even if some offsets are stored.
  [[nodiscard]] kafka::KafkaError divergence() const {
    return error == kafka::KafkaError::kOffsetOutOfRange ? error : kafka::KafkaError::kNone;
  }
};

/// Returns those of a mirror's offsets that the coordinator has to store. `group` is null if it
/// does not exist.
ChosenCopies choose_copies(const Group* group, const CopyOffsets& request);

}  // namespace millrace::broker
