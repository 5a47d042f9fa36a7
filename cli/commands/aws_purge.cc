#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/aws/leftovers.h"
#include "cli/aws/stack.h"
#include "cli/aws/stack_bucket.h"
#include "cli/commands/commands.h"
#include "cli/confirmation.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

void add_leftover(Outcome& outcome, const Leftover& leftover, const char* result) {
  Json names = Json::array();
  for (const std::string& name : leftover.names) {
    names.push_back({{"name", name}});
    outcome.table_footer.push_back(fmt::format("{} {}", result, name));
  }
  outcome.items.push_back({{"kind", leftover.kind},
                           {"id", leftover.id},
                           {"description", leftover.description},
                           {"result", result},
                           {"contents", std::move(names)}});
}

void warn_of_volumes(std::ostream& err, const StackLeftovers& leftovers) {
  if (!leftovers.stack_exists && !leftovers.kept_volumes.empty())
    err << fmt::format("the password of admin stays, because another stack uses {}\n",
                       fmt::join(leftovers.kept_volumes, ", "));
  if (std::ranges::count(leftovers.items, "volume", &Leftover::kind) > 0)
    err << "warning: all records on a deleted volume are lost for ever\n";
}

void warn_of_buckets(std::ostream& err, const StackLeftovers& leftovers) {
  for (const std::string& bucket : leftovers.kept_buckets)
    err << fmt::format(
        "the bucket {0} stays, with any tiered records and backups; --bucket {0} deletes it\n",
        bucket);
  if (std::ranges::count(leftovers.items, "bucket", &Leftover::kind) > 0)
    err << "warning: the records and backups of all clusters in a deleted bucket are lost for "
           "ever\n";
}

std::string what_is_purged(const std::string& name, const StackLeftovers& leftovers) {
  const auto count = std::ranges::count(leftovers.items, "volume", &Leftover::kind);
  const auto volumes = fmt::format("{} volume{}", count, count == 1 ? "" : "s");
  if (leftovers.stack_exists)
    return fmt::format("{} that the running stack {} does not use, with all records", volumes,
                       name);
  return count == 0 ? "what is left of " + name
                    : fmt::format("what is left of {} ({} with all records)", name, volumes);
}

Answer<void> confirm_purge(Context& context, const AwsCli& aws, const std::string& name,
                           const StackLeftovers& leftovers) {
  if (context.invocation().has("--yes")) return {};
  for (const auto& each : leftovers.items) {
    context.io().err << fmt::format("{} {}: {}\n", each.kind, each.id, each.description);
    for (const std::string& part : each.names) context.io().err << "  " << part << "\n";
  }
  const auto bucket = context.invocation().text("--bucket");
  std::string what = what_is_purged(name, leftovers);
  if (bucket)
    what = fmt::format("the bucket {} with all backups{}", *bucket,
                       leftovers.items.size() > 1 ? ", and " + what : "");
  CLI_TRY(confirm_deletion(context, what));
  // The user may have taken a long time to confirm, so the list is read again.
  CLI_LET(now, find_leftovers(aws, name, bucket));
  if (now.items == leftovers.items) return {};
  return problem({ExitCode::kFailed, "CHANGED", name,
                  "the list has changed since it was shown, so nothing was deleted",
                  "run the command again"});
}

Answer<void> delete_leftover(const AwsCli& aws, const Leftover& leftover, std::ostream& progress) {
  if (leftover.kind == "bucket") CLI_TRY(delete_object_versions(aws, leftover.id, progress));
  for (const auto& request : leftover.deletion) CLI_TRY(aws.call(request));
  return {};
}

Answer<Outcome> purge_stack(Context& context) {
  CLI_LET(name, stack_name_of(context.invocation()));
  const AwsCli aws(context.invocation());
  CLI_LET(leftovers, find_leftovers(aws, name, context.invocation().text("--bucket")));
  warn_of_volumes(context.io().err, leftovers);
  warn_of_buckets(context.io().err, leftovers);
  Outcome outcome;
  if (leftovers.items.empty()) {
    if (!leftovers.kept_buckets.empty()) return outcome;
    outcome.notes.push_back(fmt::format(
        "nothing unused is left of {} in this region; a stack that exists is deleted with "
        "aws cloudformation delete-stack",
        name));
    return outcome;
  }
  if (context.invocation().has("--dry-run")) {
    for (const auto& each : leftovers.items) add_leftover(outcome, each, "would delete");
    return outcome;
  }
  CLI_TRY(confirm_purge(context, aws, name, leftovers));
  bool has_kept_volume = false;
  for (const auto& each : leftovers.items) {
    // A volume that could not be deleted still needs the password, and the parameter that marks it
    // as holding data.
    if (has_kept_volume && each.kind != "volume") break;
    if (auto deleted = delete_leftover(aws, each, context.io().err)) {
      add_leftover(outcome, each, "deleted");
    } else {
      if (each.kind == "volume") has_kept_volume = true;
      deleted.error().target = each.id;
      outcome.errors.push_back(deleted.error());
    }
  }
  return outcome;
}

}  // namespace

Command aws_purge_command() {
  return {
      .path = "aws purge",
      .summary = "Delete the volumes that a deleted stack has left",
      .details =
          "Deleting a stack keeps its volumes, the password of admin, the KMS key, its parameters "
          "and its packages. This command lists them, asks for confirmation, and deletes them; the "
          "records on the volumes are lost for ever. While a stack of that name exists, it deletes "
          "only volumes that this stack does not use. The bucket with the tiered records and "
          "backups stays, unless --bucket names it.",
      .argument = stack_argument(),
      .options = AwsCli::options(
          {yes_option(),
           {.names = "--bucket",
            .value = "NAME",
            .text = "also delete this bucket of the stack, with all records and backups"},
           {.names = "--dry-run",
            .text = "show what would be deleted, delete nothing",
            .kind = ValueKind::kFlag}}),
      .shape = {.fields = {{"kind", FieldType::kString,
                            "volume, secret, key, hosted_zone, parameters, packages or bucket"},
                           {"id", FieldType::kString, "its id or path in AWS"},
                           {"description", FieldType::kString, "description of the resource"},
                           {"result", FieldType::kString, "deleted, or would delete"},
                           {"contents",
                            FieldType::kObjects,
                            "the single parameters or packages",
                            false,
                            {{"name", FieldType::kString, "its name or URL"}}}},
                .columns = {{"KIND", "kind"},
                            {"ID", "id"},
                            {"DESCRIPTION", "description"},
                            {"RESULT", "result"}},
                .name = "id"},
      .examples = {{"millrace aws purge trial --dry-run", "what is left"},
                   {"millrace aws purge trial", "asks first"}},
      .answer = or_failed<purge_stack>,
  };
}

}  // namespace millrace::cli
