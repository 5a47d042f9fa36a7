#pragma once

#include <vector>

#include "cli/commands/group_view.h"
#include "cli/commands/topic_items.h"
#include "cli/context.h"

/// The topics and partitions that a command line names.
namespace millrace::cli {

Option regex_option();
/// Runs `answer`; with --regex the arguments are first replaced by the topics that they match.
/// A pattern that matches nothing is a problem, unless there is --if-exists.
Outcome answer_for_matches(Context& context, Outcome (*answer)(Context&));
template <Outcome (*Run)(Context&)>
Outcome with_patterns(Context& context) {
  return answer_for_matches(context, Run);
}

/// Returns the metadata of the topics in `names`, or of all topics if it is empty, sorted. Fails if
/// a topic does not exist.
Answer<kafka::MetadataResponse> named_topics(Client& client, const std::vector<std::string>& names);

Option partitions_option();
/// Returns the partitions that --partition names, or all. Fails if a topic lacks one of them.
Answer<std::vector<GroupPartition>> named_partitions(const Invocation& invocation,
                                                     const std::vector<MetadataTopic>& topics);
/// "orders-3"
std::string partition_name(const GroupPartition& partition);
/// The error for a partition that is missing from the result of offsets_at().
Problem no_offsets_of(const GroupPartition& partition);

}  // namespace millrace::cli
