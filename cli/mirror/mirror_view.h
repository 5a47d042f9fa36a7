#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "proto/kafka/messages/alter_mirror.h"
#include "proto/kafka/messages/describe_mirrors.h"

/// The requests that the mirror commands share.
namespace millrace::cli {

using MirrorView = kafka::DescribeMirrorsResponse::DescribedMirror;
using MirroredTopicView = kafka::DescribeMirrorsResponse::MirroredTopic;

/// The numbers are those of the AlterMirror API.
enum class MirrorAction : std::int8_t {
  kCheckSource = 0,
  kCreate,
  kUpdate,
  kPause,
  kResume,
  kPauseAcls,
  kResumeAcls,
  kPromote,
  kForcePromotion,
  kCancelPromotion,
  kDelete,
};

/// The mirrors of the cluster: the newest metadata that a node has returned, with the partitions,
/// groups and problems of all nodes. `groups_metadata_end` is the lowest of the nodes.
struct MirrorsView {
  Offset metadata_end = kNoOffset;
  std::vector<MirrorView> mirrors;
  std::vector<std::string> notes;  // one for each node that has not responded
};
/// Problems: no node responds, or `name` is given and there is no such mirror.
Answer<MirrorsView> describe_mirrors(Context& context, const std::optional<std::string>& name);

/// Returns a request for the mirror that the command's first argument names.
kafka::AlterMirrorRequest mirror_request(const Context& context, MirrorAction action);
/// Sends the request to the controller. `verb` is for the message, as in "cannot VERB mirror 'x'".
Answer<kafka::AlterMirrorResponse> alter_mirror(Context& context, kafka::AlterMirrorRequest request,
                                                const std::string& verb);

/// Returns the problem for a response with an error.
Problem mirror_refusal(const kafka::AlterMirrorResponse& response, const std::string& target,
                       const std::string& attempted);
/// Problems: the node is Kafka, or an older Millrace.
Answer<void> check_has_mirrors(const NodeSession& node);

/// Returns an empty text unless the source has, or may have, more than the copy. Requires: `topic`
/// is promoted.
std::string describe_uncopied_records(const MirroredTopicView& topic);

/// The argument of a command that acts on one mirror.
Argument mirror_argument();

/// Returns a line for each group that needs topics which the mirror lacks, and the command that
/// adds them all.
std::vector<std::string> describe_missing_topics(const MirrorView& mirror, bool is_dry_run = false);

}  // namespace millrace::cli
