#pragma once

#include <string>
#include <vector>

#include "broker/groups/group_context.h"
#include "broker/groups/share/share_group_records.h"

namespace millrace::broker {

class OffsetManager;

/// Handles the members of one coordinator's share groups, and stores them. Owned by the
/// GroupCoordinator.
///
/// A member's heartbeat may have any epoch. The response has the group's, once that is committed.
class ShareMembers {
 public:
  /// The references outlive this object.
  ShareMembers(const GroupContext& context, OffsetManager& offsets)
      : context_(context), actions_(context.actions), offsets_(offsets) {}

  /// Applies a record while the coordinator loads the partition.
  void replay(const ShareEpochRecord& record);
  void replay(const ShareMemberRecord& record);
  /// Gives all members a full session timeout. Requires: a share group.
  void start_sessions(Group& group) const;

  void handle(const GroupReplyAddress& from, const GroupClient& client,
              const kafka::ShareGroupHeartbeatRequest& request);
  void handle(const GroupReplyAddress& from, const DescribeShareGroup& request);
  /// Returns whether the group needs further ticks. Requires: a share group.
  bool tick(Group& group);
  /// Requires: a share group without members.
  void delete_group(Group& group, GroupActions::Completion completion);

  /// Creates the share group if there is no group. Returns null if the id is of another kind of
  /// group.
  Group* find_or_create(const std::string& id);
  /// Stores the group's epoch and its changed members. Requires: a share group.
  void write(Group& group, GroupActions::Completion completion);

 private:
  [[nodiscard]] MonotonicTime session_end(const Group& group) const;
  void respond(const GroupReplyAddress& from, const std::string& group_id,
               const std::string& member_id, bool needs_assignment);
  /// Returns the records of the unwritten members, and marks the write as in flight.
  static std::vector<KeyedRecord> begin_write(Group& group);
  void end_write(const std::string& group_id, const std::set<std::string>& members,
                 bool is_committed);

  const GroupContext& context_;
  GroupActions& actions_;
  OffsetManager& offsets_;
};

}  // namespace millrace::broker
