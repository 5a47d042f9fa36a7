#include "cli/offline/stopped_partition.h"

#include <fmt/format.h>

#include "base/version.h"
#include "cli/commands/partition_choice.h"
#include "cli/local_problem.h"
#include "cli/offline/machine.h"
#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/reassignment.h"
#include "node/metadata_log/quorum_inspection.h"
#include "storage/salvage.h"
#include "storage/version_stamp.h"

namespace millrace::cli {
namespace {

Result<std::unique_ptr<storage::LogDirectory>> open_stopped(storage::FileSystem& files,
                                                            const std::string& path,
                                                            bool will_write) {
  ASSIGN_OR_RETURN(const auto identity, storage::LogDirectory::identity_of(files, path));
  if (!identity) return fail(ErrorCode::kNotFound, path + " is not the data directory of a node");
  RETURN_IF_ERROR(will_write ? storage::stamp_before_writing(files, path)
                             : storage::check_version_stamp(files, path, program_version()));
  ASSIGN_OR_RETURN(auto directory, storage::LogDirectory::open(files, path, identity->cluster_id,
                                                               identity->node_id));
  // A start has to see a corrupt journal, so that the replicas leave the ISR.
  if (!directory->was_clean() || (directory->journal_damage() && directory->needs_journal()))
    return fail(
        ErrorCode::kInvalidArgument,
        "the node of " + path + " did not shut down cleanly; start it, and stop it with SIGTERM");
  if (will_write) RETURN_IF_ERROR(storage::empty_journal(files, *directory));
  return directory;
}

/// Returns the image of the newest intact snapshot with all later log entries applied.
Result<controller::ImagePtr> recorded_image(storage::FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto snapshots, node::inspect_snapshots(files, path));
  Result<controller::ImagePtr> image =
      fail(ErrorCode::kCorrupt, "the metadata of " + path + " has no intact snapshot");
  for (const auto& each : snapshots) {
    if (each.content) image = each.content->image;
  }
  const auto apply = [](const controller::MetadataImage& base,
                        const raft::Entry& entry) -> Result<controller::ImagePtr> {
    const auto* command = std::get_if<raft::Command>(&entry.body);
    if (command == nullptr) return controller::apply_records(base, {});
    ASSIGN_OR_RETURN(const auto records, controller::decode(command->bytes.view()));
    return controller::apply_records(base, records);
  };
  RETURN_IF_ERROR(
      node::inspect_log(files, path, std::nullopt, [&](const node::InspectedEntry& each) {
        if (image && each.entry.offset == (*image)->end_offset())
          image = apply(**image, each.entry);
      }));
  return image;
}

}  // namespace

Answer<StoppedPartition> open_stopped_partition(const Invocation& invocation,
                                                storage::FileSystem& files, bool will_write) {
  const std::string& topic = invocation.arguments()[0];
  CLI_LET(index, parse_partition(invocation.arguments()[1]));
  CLI_LET(chosen, chosen_directory(invocation, files));
  auto directory = open_stopped(files, chosen.path, will_write);
  if (!directory && directory.error().code == ErrorCode::kLocked)
    directory.error().message = chosen.path + " is in use; stop the node first";
  if (!directory) return problem(local_problem(directory.error(), chosen.path));
  for (const storage::FoundPartition& each : (*directory)->found()) {
    if (each.topic == topic && each.id.partition == index)
      return StoppedPartition{std::move(*directory), each};
  }
  return problem({ExitCode::kFailed, "NOT_FOUND", topic,
                  fmt::format("{} has no partition {} of {}", chosen.path, index.value(), topic),
                  "run the command on the node that millrace cluster health names"});
}

Answer<std::size_t> recorded_replicas(storage::FileSystem& files,
                                      const StoppedPartition& partition) {
  const auto image = recorded_image(files, partition.directory->path());
  if (!image) return problem(local_problem(image.error(), partition.directory->path()));
  const controller::Partition* const state = (*image)->partition(partition.found.id);
  return state == nullptr ? 0 : controller::original_replicas(*state).size();
}

}  // namespace millrace::cli
