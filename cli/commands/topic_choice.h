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

/// The topics of the arguments, or all, sorted. Problems: one of them is not there.
Answer<kafka::MetadataResponse> named_topics(Client& client, const std::vector<std::string>& names);

Option partitions_option();
/// Those of --partition, or all. Problems: a topic does not have one of them.
Answer<std::vector<GroupPartition>> named_partitions(const Invocation& invocation,
                                                     const std::vector<MetadataTopic>& topics);
/// "orders-3"
std::string partition_name(const GroupPartition& partition);
/// Of a partition that offsets_at() has left out.
Problem no_offsets_of(const GroupPartition& partition);

}  // namespace millrace::cli
