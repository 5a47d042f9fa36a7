#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cli/client/client.h"
#include "cli/records/record_source.h"

namespace millrace::cli {

struct ShareMemberOptions {
  std::string topic;
  std::string group;
  long long records_max = 0;  // the member acquires no more than these in all
  bool exits_at_end = false;
  /// Is called when records have been written that the group may deliver again.
  std::function<void(const Problem&)> on_not_accepted;
};

/// Reads a topic as a member of a share group, and accepts the records that have been written to
/// the output. It uses the command's own client, because Debian's librdkafka has no share groups.
/// `client` outlives the result.
Answer<std::unique_ptr<RecordSource>> join_share_group(Client& client, ShareMemberOptions options);

}  // namespace millrace::cli
