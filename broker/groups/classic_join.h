#pragma once

#include <cstdint>
#include <string>

#include "broker/groups/classic_rebalance.h"

namespace millrace::broker {

/// Returns whether the request has a protocol type and protocols, and whether its strings are short
/// enough for the group's records.
bool is_well_formed(const kafka::JoinGroupRequest& request);
/// Returns whether the coordinator responds with MEMBER_ID_REQUIRED, so that the client joins again
/// with the member id from that response.
bool needs_member_id(const kafka::JoinGroupRequest& request, std::int16_t version);
std::string member_id_prefix(const GroupClient& client, const kafka::JoinGroupRequest& request);
void update_member(GroupMember& member, const GroupClient& client,
                   const kafka::JoinGroupRequest& request);

/// Handles one JoinGroup request to a classic group: it admits a new member, lets a known
/// one rejoin, or replaces a static member. All state is in the Group.
class ClassicJoin {
 public:
  /// Both arguments outlive this object.
  ClassicJoin(Group& group, const GroupContext& context)
      : group_(group),
        actions_(context.actions),
        groups_(context.groups),
        rebalance_(group, context) {}

  void join(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
            const kafka::JoinGroupRequest& request);

 private:
  [[nodiscard]] bool accepts(const kafka::JoinGroupRequest& request) const;
  void join_new(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
                const kafka::JoinGroupRequest& request);
  void join_again(const GroupReplyAddress& from, const GroupClient& client,
                  const kafka::JoinGroupRequest& request);
  void add(const std::string& member_id, const GroupReplyAddress& from, const GroupClient& client,
           const kafka::JoinGroupRequest& request);
  void replace_static(const GroupReplyAddress& from, const GroupClient& client,
                      std::int16_t version, const kafka::JoinGroupRequest& request);
  void wait_to_join(GroupMember& member, const GroupReplyAddress& from);

  Group& group_;
  GroupActions& actions_;
  GroupTable& groups_;
  ClassicRebalance rebalance_;
};

}  // namespace millrace::broker
