#pragma once

#include <optional>

#include "broker/groups/offset_manager.h"
#include "broker/groups/share/share_group_records.h"
#include "broker/groups/share/share_members.h"

namespace millrace::broker {

/// Handles the committed offsets of one coordinator's share groups. Such an offset names the state
/// of a share-partition, so a reset only has to replace it: the partition's leader then sees
/// another state id, and drops its window. Owned by the GroupCoordinator.
class ShareOffsets {
 public:
  /// The references outlive this object.
  ShareOffsets(const GroupContext& context, ShareMembers& members, OffsetManager& offsets)
      : context_(context), actions_(context.actions), members_(members), offsets_(offsets) {}

  void handle(const GroupReplyAddress& from, const LocateShareOffset& request);
  void handle(const GroupReplyAddress& from, const AlterShareOffsets& request);
  void handle(const GroupReplyAddress& from, const CopyShareOffsets& request);
  void handle(const GroupReplyAddress& from, const RestoreShareOffsets& request);
  void handle(const GroupReplyAddress& from, const DeleteShareOffsets& request);

 private:
  /// Returns nothing while there is no __share_group_state.
  std::optional<ShareOffset> new_offset(const TopicPartitionId& id, std::int32_t partition_count,
                                        SharePosition start);

  const GroupContext& context_;
  GroupActions& actions_;
  ShareMembers& members_;
  OffsetManager& offsets_;
};

}  // namespace millrace::broker
