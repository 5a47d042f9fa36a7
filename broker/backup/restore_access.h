#pragma once

#include <string>
#include <vector>

#include "broker/requests/call.h"
#include "broker/shard_context.h"

namespace millrace::broker {

/// What a restore does with one topic.
struct RestoredName {
  std::string source;  // in the backup
  std::string target;
  bool replaces = false;  // an existing topic
};

/// Alter on the cluster allows a restore, unless an ACL denies reading a source or deleting a
/// replaced topic. Reports the denial to the audit log, or else what `action` does, if that is not
/// empty. Errors: kTopicAuthorizationFailed.
Status authorize_restore(ShardContext& shard, const Call& call,
                         const std::vector<RestoredName>& names, const std::string& action);

}  // namespace millrace::broker
