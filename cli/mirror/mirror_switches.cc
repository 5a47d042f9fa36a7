#include "cli/commands/commands.h"
#include "cli/mirror/mirror_view.h"

/// The mirror commands that consist of one request: pause, resume and delete.
namespace millrace::cli {
namespace {

Shape mirror_result_shape(const char* results) {
  return {.fields = {{"name", FieldType::kString, "name of the mirror"},
                     {"result", FieldType::kString, results}},
          .columns = {{"MIRROR", "name"}, {"RESULT", "result"}},
          .name = "name"};
}

Answer<Outcome> switch_mirror(Context& context, MirrorAction action, const char* verb,
                              const char* result) {
  const kafka::AlterMirrorRequest request = mirror_request(context, action);
  CLI_TRY(alter_mirror(context, request, verb));
  Outcome outcome;
  outcome.items.push_back({{"name", request.name}, {"result", result}});
  return outcome;
}

Answer<Outcome> pause_mirror(Context& context) {
  return context.invocation().has("--acls")
             ? switch_mirror(context, MirrorAction::kPauseAcls, "pause", "ACLs paused")
             : switch_mirror(context, MirrorAction::kPause, "pause", "paused");
}

Answer<Outcome> resume_mirror(Context& context) {
  return context.invocation().has("--acls")
             ? switch_mirror(context, MirrorAction::kResumeAcls, "resume", "ACLs resumed")
             : switch_mirror(context, MirrorAction::kResume, "resume", "resumed");
}

Answer<Outcome> delete_mirror(Context& context) {
  // Only the mirror knows what the source has taken after the promotion.
  const auto before = describe_mirrors(context, context.invocation().arguments().front());
  CLI_LET(outcome, switch_mirror(context, MirrorAction::kDelete, "delete", "deleted"));
  if (!before) return std::move(outcome);
  for (const MirroredTopicView& topic : before->mirrors.front().topics) {
    if (const std::string uncopied = describe_uncopied_records(topic); !uncopied.empty())
      outcome.notes.push_back(topic.name + ": " + uncopied);
  }
  return std::move(outcome);
}

}  // namespace

Command mirror_pause_command() {
  return {
      .path = "mirror pause",
      .summary = "Stop copying until mirror resume",
      .details =
          "Records that the source deletes meanwhile are not copied. A promotion that is not "
          "forced is cancelled.",
      .argument = mirror_argument(),
      .options = {{.names = "--acls",
                   .text = "stop copying only the ACLs",
                   .kind = ValueKind::kFlag}},
      .shape = mirror_result_shape("paused or ACLs paused"),
      .examples = {{"millrace mirror pause old --acls", "before you deny producers at the source"}},
      .answer = or_failed<pause_mirror>,
  };
}

Command mirror_resume_command() {
  return {
      .path = "mirror resume",
      .summary = "Continue copying after mirror pause",
      .details = "ACLs that were paused with --acls stay paused unless you give --acls here.",
      .argument = mirror_argument(),
      .options = {{.names = "--acls",
                   .text = "undo mirror pause --acls",
                   .kind = ValueKind::kFlag}},
      .shape = mirror_result_shape("resumed or ACLs resumed"),
      .examples = {{"millrace mirror resume old", "continue where the copies end"}},
      .answer = or_failed<resume_mirror>,
  };
}

Command mirror_delete_command() {
  return {
      .path = "mirror delete",
      .summary = "Delete a mirror whose topics are all promoted",
      .details =
          "The topics, offsets and ACLs stay. The nodes no longer connect to the source. To "
          "abandon a migration, pause the mirror and delete its topics first.",
      .argument = mirror_argument(),
      .shape = mirror_result_shape("deleted"),
      .examples = {{"millrace mirror delete old", "when all applications have moved"}},
      .answer = or_failed<delete_mirror>,
  };
}

}  // namespace millrace::cli
