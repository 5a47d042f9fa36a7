#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "broker/coordination/log_records.h"
#include "broker/groups/group_requests.h"
#include "broker/groups/share/share_group.h"

/// What __consumer_offsets holds of share groups. Layout: docs/formats/share_groups.md.
namespace millrace::broker {

struct ShareEpochRecord {
  std::string group_id;
  std::optional<std::int32_t> epoch;  // not set: a tombstone
  friend bool operator==(const ShareEpochRecord&, const ShareEpochRecord&) = default;
};
struct ShareMemberRecord {
  std::string group_id;
  std::string member_id;
  std::optional<ShareMemberProfile> profile;  // not set: a tombstone
  friend bool operator==(const ShareMemberRecord&, const ShareMemberRecord&) = default;
};

KeyedRecord encode(const ShareEpochRecord& record);
KeyedRecord encode(const ShareMemberRecord& record);
/// Returns std::monostate for keys of other kinds. Errors: kMalformed.
using AnyShareGroupRecord = std::variant<std::monostate, ShareEpochRecord, ShareMemberRecord>;
Result<AnyShareGroupRecord> decode_share_group_record(ByteView key, std::optional<ByteView> value);

/// What a share group's committed offset stands for. Its offset is a recent start offset, and its
/// metadata has the rest.
struct ShareOffset {
  ShareLocation location;
  std::int32_t partition_count = 0;  // of the topic, when the state was created
};
CommittedOffset committed_offset_of(const ShareOffset& offset, TopicId topic);
/// Returns nothing unless the offset is one of a share group, for this topic.
std::optional<ShareOffset> share_offset_in(const CommittedOffset& committed, TopicId topic);

}  // namespace millrace::broker
