#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/local_problem.h"
#include "cli/offline/machine.h"
#include "cli/offline/stopped_partition.h"
#include "storage/posix/posix_file_system.h"
#include "storage/salvage.h"

namespace millrace::cli {
namespace {

using Surveys = std::vector<storage::SegmentSurvey>;

constexpr const char* kMarkerConsent = "--accept-broken-transactions";
constexpr const char* kMarkerWarning =
    "the damaged bytes may hold the marker of a transaction: read_committed can then show aborted "
    "records of its producer, and miss committed ones, also later ones";

Answer<Surveys> survey(storage::FileSystem& files, const StoppedPartition& partition) {
  auto surveys = storage::survey_log(files, partition.found);
  if (!surveys) return problem(local_problem(surveys.error(), partition.found.path));
  return std::move(*surveys);
}

Answer<Outcome> rebuild_checksums(Context& context) {
  const auto files = storage::make_posix_file_system();
  const bool is_accepted = context.invocation().has("--accept-unproven");
  CLI_LET(partition, open_stopped_partition(context.invocation(), *files, is_accepted));
  CLI_LET(surveys, survey(*files, partition));
  Outcome outcome;
  for (const auto& each : surveys) {
    if (each.unproven == 0) continue;
    const Status done = is_accepted ? storage::rebuild_checksums(*files, each) : Status();
    if (!done) return problem(local_problem(done.error(), each.files.path(".sum")));
    outcome.items.push_back({{"file", each.files.path(".sum")},
                             {"first_offset", each.files.base_offset.value()},
                             {"last_offset", each.end.value() - 1},
                             {"unproven_batches", each.unproven},
                             {"result", is_accepted ? "rebuilt" : "would rebuild"}});
  }
  outcome.notes.emplace_back(
      outcome.items.empty()
          ? "every intact batch has its checksum: nothing to rebuild"
          : "the records of these batches match their CRCs, and their offsets are in order; that "
            "does not prove that they belong to this topic, this partition and these offsets");
  if (std::ranges::any_of(surveys, [](const auto& each) { return !each.lost.empty(); }))
    outcome.notes.emplace_back("some records are damaged: see millrace storage drop-damaged");
  if (!is_accepted && !outcome.items.empty())
    outcome.notes.emplace_back("nothing was done: --accept-unproven does it");
  return outcome;
}

Answer<void> check_may_drop(storage::FileSystem& files, const StoppedPartition& partition,
                            const Surveys& surveys) {
  const std::string& topic = partition.found.topic;
  CLI_LET(replicas, recorded_replicas(files, partition));
  if (replicas > 1) {
    return problem(
        {ExitCode::kFailed, "HAS_REPLICAS", topic,
         fmt::format("the partition has {} replicas, which would differ afterwards", replicas),
         "start the node, and it copies the records again; if every replica lacks them, keep one "
         "with millrace partition move first"});
  }
  const auto unproven =
      std::ranges::find_if(surveys, [](const auto& each) { return each.unproven > 0; });
  if (unproven == surveys.end()) return {};
  return problem({ExitCode::kFailed, "CORRUPT", topic,
                  unproven->files.path(".sum") + " is lost or damaged",
                  "run millrace storage rebuild-sums first"});
}

bool may_lose_marker(const Surveys& surveys) {
  return std::ranges::any_of(surveys, [](const auto& each) {
    return std::ranges::any_of(each.lost, &storage::LostRange::may_hold_marker);
  });
}

Answer<Outcome> drop_damaged(Context& context) {
  const auto files = storage::make_posix_file_system();
  const bool is_accepted = context.invocation().has("--accept-loss");
  CLI_LET(partition, open_stopped_partition(context.invocation(), *files, is_accepted));
  CLI_LET(surveys, survey(*files, partition));
  Outcome outcome;
  if (surveys.empty()) {
    outcome.notes.emplace_back("every batch can be read: nothing to drop");
    return outcome;
  }
  CLI_TRY(check_may_drop(*files, partition, surveys));
  if (may_lose_marker(surveys)) {
    if (is_accepted && !context.invocation().has(kMarkerConsent))
      return problem({ExitCode::kFailed, "NOT_CONFIRMED", partition.found.topic, kMarkerWarning,
                      fmt::format("restore the file from a backup, or add {}", kMarkerConsent)});
    outcome.notes.emplace_back(kMarkerWarning);
  }
  for (const auto& each : surveys) {
    const Status done =
        is_accepted ? storage::drop_lost_ranges(*files, partition.found.id, each) : Status();
    if (!done) {
      outcome.errors.push_back(local_problem(done.error(), each.files.path(".log")));
      continue;
    }
    for (const storage::LostRange& lost : each.lost) {
      const bool has_offsets = lost.first < lost.end;
      outcome.items.push_back({{"file", each.files.path(".log")},
                               {"position", lost.position},
                               {"bytes", lost.bytes},
                               {"first_offset", has_offsets ? Json(lost.first.value()) : Json()},
                               {"last_offset", has_offsets ? Json(lost.end.value() - 1) : Json()},
                               {"result", is_accepted ? "dropped" : "would drop"}});
    }
  }
  outcome.notes.emplace_back(
      is_accepted
          ? "the records at these offsets are lost; all others keep their offsets"
          : "the records at these offsets would be lost; nothing was done: --accept-loss does it");
  return outcome;
}

Argument partition_argument() {
  return {.name = "TOPIC PARTITION", .text = "the damaged partition", .min = 2, .max = 2};
}

std::vector<Option> options_with(const char* consent, const char* text) {
  auto options = directory_options();
  options.push_back({.names = consent, .text = text, .kind = ValueKind::kFlag});
  return options;
}

}  // namespace

Command storage_rebuild_sums_command() {
  return {
      .path = "storage rebuild-sums",
      .summary = "Rebuild lost or corrupt checksum (.sum) files from the batches",
      .details =
          "For a partition without another replica; a replicated one is repaired automatically. "
          "The node must have been shut down cleanly. A checksum in the .sum file binds a batch to "
          "its topic, partition and offset, which the batch's own CRC does not cover: new "
          "checksums take all three on trust. Without --accept-unproven nothing is changed.",
      .argument = partition_argument(),
      .options = options_with("--accept-unproven", "rebuild the files"),
      .shape = {.fields = {{"file", FieldType::kString, "the checksum file"},
                           {"first_offset", FieldType::kInteger, "of its segment"},
                           {"last_offset", FieldType::kInteger, "of its segment"},
                           {"unproven_batches", FieldType::kInteger,
                            "batches that had no matching checksum"},
                           {"result", FieldType::kString, "rebuilt or would rebuild"}},
                .columns = {{"FIRST_OFFSET", "first_offset"},
                            {"LAST_OFFSET", "last_offset"},
                            {"UNPROVEN_BATCHES", "unproven_batches"},
                            {"RESULT", "result"},
                            {"FILE", "file"}},
                .name = "file"},
      .examples = {{"millrace storage rebuild-sums orders 0 -c node.properties",
                    "what would be rebuilt"}},
      .answer = or_failed<rebuild_checksums>,
  };
}

Command storage_drop_damaged_command() {
  auto options = options_with("--accept-loss", "drop the records");
  options.push_back({.names = kMarkerConsent,
                     .text = "also where the marker of a transaction may be lost",
                     .kind = ValueKind::kFlag});
  return {
      .path = "storage drop-damaged",
      .summary = "Drop the unreadable records of a partition with one replica",
      .details =
          "The node must have been shut down cleanly. Each corrupt range becomes a batch without "
          "records, so that consumers get past it and the partition can be moved. Takes free space "
          "for one segment. Without --accept-loss it says which offsets would be lost, and changes "
          "nothing.",
      .argument = partition_argument(),
      .options = std::move(options),
      .shape = {.fields = {{"file", FieldType::kString, "the segment"},
                           {"position", FieldType::kInteger, "where the corrupt range begins"},
                           {"bytes", FieldType::kInteger, "length of the corrupt range"},
                           {"first_offset", FieldType::kInteger, "that is lost; null when none is",
                            true},
                           {"last_offset", FieldType::kInteger, "that is lost; null when none is",
                            true},
                           {"result", FieldType::kString, "dropped or would drop"}},
                .columns = {{"FIRST_OFFSET", "first_offset"},
                            {"LAST_OFFSET", "last_offset"},
                            {"BYTES", "bytes"},
                            {"RESULT", "result"},
                            {"POSITION", "position", true},
                            {"FILE", "file"}},
                .name = "file"},
      .examples = {{"millrace storage drop-damaged orders 0 -c node.properties",
                    "what would be lost"}},
      .answer = or_failed<drop_damaged>,
  };
}

}  // namespace millrace::cli
