#include "node/partitions/open_directory.h"

#include <fmt/format.h>

#include "base/version.h"
#include "node/metadata_log/formation.h"
#include "storage/version_stamp.h"

namespace millrace::node {

Result<std::unique_ptr<storage::LogDirectory>> open_or_form(storage::FileSystem& files,
                                                            const std::string& path, NodeId node_id,
                                                            bool may_form, Random& random,
                                                            TimestampMs now,
                                                            const storage::RunAll& run_all) {
  ASSIGN_OR_RETURN(auto identity, storage::LogDirectory::identity_of(files, path));
  if (!identity && !may_form) {
    return fail(
        ErrorCode::kNotFound,
        fmt::format(
            "{} is not formatted, and a node with quorum settings does not do that by "
            "itself: run millrace storage format --log-dir {} --node-id {} --cluster-id ID "
            "(millrace storage random-uuid makes a new one) with --standalone for a cluster "
            "of its own, --initial-controllers for a voter of a new cluster, or "
            "--no-initial-controllers for a node that joins one",
            path, path, node_id.value()));
  }
  if (identity) {
    RETURN_IF_ERROR(storage::check_version_stamp(files, path, program_version()));
    RETURN_IF_ERROR(check_formed(files, path));
  } else {
    const DirectoryId directory(Uuid::random(random));
    identity = {Uuid::random(random).to_string(), node_id, directory};
    RETURN_IF_ERROR(form(files, path, {*identity, raft::VoterSet({{node_id, directory}})}, now));
  }
  // The directory of another node is refused below, untouched.
  if (identity->node_id == node_id) RETURN_IF_ERROR(storage::stamp_before_writing(files, path));
  return storage::LogDirectory::open(files, path, identity->cluster_id, node_id, run_all);
}

}  // namespace millrace::node
