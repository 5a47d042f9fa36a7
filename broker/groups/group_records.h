#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "broker/coordination/log_records.h"
#include "broker/groups/group_requests.h"

/// The records of __consumer_offsets, in the format that Kafka's own tools read. Group and offset
/// values have version 3, except that an offset with its own retention time has version 1. Layout:
/// docs/formats/consumer_offsets.md.
namespace millrace::broker {

struct OffsetRecord {
  std::string group_id;
  NamedPartition partition;
  std::optional<CommittedOffset> committed;  // not set: a tombstone

  friend bool operator==(const OffsetRecord&, const OffsetRecord&) = default;
};

struct MemberRecord {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = 0;
  std::int32_t session_timeout_ms = 0;
  SharedBytes subscription;
  SharedBytes assignment;

  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};
struct GroupState {
  std::string protocol_type;
  std::int32_t generation = 0;
  std::optional<std::string> protocol;
  std::optional<std::string> leader;
  TimestampMs changed_at = kNoTimestamp;
  std::vector<MemberRecord> members;

  friend bool operator==(const GroupState&, const GroupState&) = default;
};
struct GroupStateRecord {
  std::string group_id;
  std::optional<GroupState> state;  // not set: a tombstone

  friend bool operator==(const GroupStateRecord&, const GroupStateRecord&) = default;
};

KeyedRecord encode(const OffsetRecord& record);
KeyedRecord encode(const GroupStateRecord& record);

/// Returns std::monostate for keys of other kinds, which newer releases of Kafka write. Errors:
/// kMalformed.
using AnyGroupRecord = std::variant<std::monostate, OffsetRecord, GroupStateRecord>;
Result<AnyGroupRecord> decode_group_record(ByteView key, std::optional<ByteView> value);

}  // namespace millrace::broker
