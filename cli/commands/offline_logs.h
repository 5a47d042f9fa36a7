#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "health/cluster_snapshot.h"

namespace millrace::cli {

using health::OfflineLog;

struct OfflineLogs {
  std::vector<OfflineLog> found;
  std::map<NodeId, std::string> unreachable;  // leaders that could not be asked, with the reason
};

/// Asks every leader but `skipped` for the state of its own partitions, one request a leader.
/// Others do not know: for them a partition on a broken disk has its leader.
OfflineLogs find_offline_logs(Client& client, const kafka::MetadataResponse& metadata,
                              const std::set<NodeId>& skipped);

}  // namespace millrace::cli
