#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The keys of a consumer group whose records have to be written.
struct GroupChanges {
  struct OfMember {
    bool profile = false;
    bool target = false;
    bool assignment = false;
  };

  std::map<std::string, OfMember> members;
  std::set<std::string> patterns;
  bool epochs = false;
  bool replaces_classic = false;  // the group's classic record has to be deleted
  std::size_t deleted_bytes = 0;  // keys of members and patterns that are gone

  [[nodiscard]] bool empty() const {
    return members.empty() && patterns.empty() && !epochs && !replaces_classic;
  }
  /// Whether what the member is told depends on them. Members are not told their targets.
  [[nodiscard]] bool concern(const std::string& member_id) const;
  void add(const GroupChanges& other);
};

struct StoreWaiter {
  MonotonicTime end;
  absl::AnyInvocable<void(kafka::KafkaError) &&> completion;
};

/// What a consumer group has not stored yet, and who waits for it; see ConsumerWriter.
struct WriteQueue {
  struct Batch {
    GroupChanges changes;
    std::deque<StoreWaiter> waiters;  // oldest first
    bool is_classic = false;          // it makes the group a classic one; of `next`: it should
  };

  std::optional<Batch> under_way;
  Batch next;
  MonotonicTime next_attempt;    // after a refused batch
  MonotonicTime next_downgrade;  // after a refused batch that was classic
};

}  // namespace millrace::broker
