#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "broker/coordination/log_records.h"
#include "broker/groups/consumer/consumer_member.h"

/// The records of consumer groups in __consumer_offsets, as Kafka writes them. Layout:
/// docs/formats/consumer_offsets.md.
namespace millrace::broker {

struct GroupEpochs {
  GroupEpoch group{0};
  GroupEpoch target{0};
  std::int64_t topics_hash = 0;  // of the topics that the target was computed for
  TimestampMs target_at = kNoTimestamp;

  friend bool operator==(const GroupEpochs&, const GroupEpochs&) = default;
};

struct PatternMatches {
  std::vector<std::string> topics;  // sorted
  Offset metadata_end{0};
  TimestampMs found_at = kNoTimestamp;

  friend bool operator==(const PatternMatches&, const PatternMatches&) = default;
};

/// The state of one consumer group as replayed from the log: the latest value of each record key.
/// The keys may be replayed in any order.
struct StoredConsumerGroup {
  bool exists = false;
  GroupEpochs epochs;
  std::map<std::string, MemberProfile> profiles;  // by member id, like the next two
  std::map<std::string, PartitionSet> targets;
  std::map<std::string, MemberAssignment> assignments;
  std::map<std::string, PatternMatches> patterns;
};
using StoredConsumerGroups = std::map<std::string, StoredConsumerGroup>;

/// Collects records of one group. A null value adds a tombstone.
class ConsumerRecords {
 public:
  explicit ConsumerRecords(std::string group_id) : group_id_(std::move(group_id)) {}

  void add_epochs(const GroupEpochs* epochs);
  void add_profile(const std::string& member_id, const MemberProfile* profile);
  void add_target(const std::string& member_id, const PartitionSet* target);
  void add_assignment(const std::string& member_id, const MemberAssignment* assignment);
  void add_matches(const std::string& pattern, const PatternMatches* matches);

  std::vector<KeyedRecord> records;

 private:
  const std::string group_id_;
};

/// Applies a record to `groups`, and ignores records of other kinds. Errors: kMalformed, which
/// leaves `groups` unchanged.
Status replay_consumer_record(ByteView key, std::optional<ByteView> value,
                              StoredConsumerGroups& groups);

}  // namespace millrace::broker
