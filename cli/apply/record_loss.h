#pragma once

#include <string>

#include "cli/apply/live_cluster.h"

namespace millrace::cli {

/// Returns which records the change of the setting `name` lets the cluster delete, or "" for none.
/// Compares the effective values before and after all of the topic's changes, and assumes the worst
/// of a value that is unknown.
std::string describe_record_loss(const std::string& name, const LiveTopic& live,
                                 const WantedTopic& wanted, bool is_millrace);

}  // namespace millrace::cli
