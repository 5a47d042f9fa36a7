#pragma once

#include <cstdint>
#include <optional>

#include "broker/coordination/log_records.h"
#include "broker/share/share_client.h"

/// The records of __share_group_state. Layout: docs/formats/share_groups.md.
namespace millrace::broker {

struct ShareStateKey {
  SharePartitionId partition;
  ShareStateId state_id;
  friend auto operator<=>(const ShareStateKey&, const ShareStateKey&) = default;
};
struct ShareStateValue {
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the last leader that has opened the state
  std::uint64_t number = 0;                   // of the last StoreShareState
  TimestampMs changed_at = kNoTimestamp;
  SharedBytes snapshot{};
  friend bool operator==(const ShareStateValue&, const ShareStateValue&) = default;
};
struct ShareStateRecord {
  ShareStateKey key;
  std::optional<ShareStateValue> value;  // not set: a tombstone
  friend bool operator==(const ShareStateRecord&, const ShareStateRecord&) = default;
};

KeyedRecord encode(const ShareStateRecord& record);
/// Errors: kMalformed.
Result<ShareStateRecord> decode_share_state_record(ByteView key, std::optional<ByteView> value);

}  // namespace millrace::broker
