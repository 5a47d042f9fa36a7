#include <fmt/format.h>

#include "cli/backup/backup_requests.h"
#include "cli/commands/commands.h"
#include "cli/commands/topic_choice.h"
#include "cli/confirmation.h"
#include "cli/text/moment.h"

namespace millrace::cli {

namespace {

using kafka::BackupAction;

Shape restored_topic_shape(const char* results) {
  return {.fields = {{"name", FieldType::kString, "name of the topic"},
                     {"partitions", FieldType::kInteger, "its partitions"},
                     {"backed_up", FieldType::kBoolean, "its records were being uploaded"},
                     {"offsets", FieldType::kInteger,
                      "offsets between the starts and ends of the backup"},
                     {"size_bytes", FieldType::kInteger, "size of the records"},
                     {"backup", FieldType::kString, "time of the backup"},
                     {"result", FieldType::kString,
                      results + std::string("; \"without records\" may follow")}},
          .columns = {{"NAME", "name"},
                      {"PARTITIONS", "partitions"},
                      {"RECORDS", "offsets"},
                      {"BYTES", "size_bytes"},
                      {"RESULT", "result"},
                      {"BACKUP", "backup", true}},
          .name = "name"};
}

Outcome outcome_of_restore(const kafka::ManageBackupsResponse& response, const char* result) {
  Outcome outcome;
  std::string time;
  for (const auto& backup : response.backups) {
    time = moment_text(TimestampMs(backup.time_ms));
    outcome.table_footer.push_back(
        fmt::format("from the {} backup of {}, in store {}", backup.kind, time, backup.store));
  }
  for (const std::string& gap : response.gaps)
    outcome.notes.push_back("the backup is partial: " + gap);
  if (const auto names = topics_without_backup(response); !names.empty())
    outcome.notes.push_back(
        fmt::format("the backup has the settings of these topics, but their records were not being "
                    "uploaded: {}",
                    fmt::join(names, ", ")));
  for (const auto& topic : response.topics) {
    if (!topic.problem.empty()) {
      outcome.errors.push_back(
          {ExitCode::kFailed, "NOT_RESTORABLE", topic.name,
           fmt::format("cannot restore topic {}: {}", topic.name, topic.problem), ""});
      continue;
    }
    outcome.items.push_back({{"name", topic.name},
                             {"partitions", topic.partitions},
                             {"backed_up", topic.is_backed_up},
                             {"offsets", topic.offsets},
                             {"size_bytes", topic.bytes},
                             {"backup", time},
                             {"result", topic.is_backed_up || topic.offsets > 0
                                            ? result
                                            : result + std::string(" without records")}});
  }
  for (const std::string& text : response.problems)
    outcome.errors.push_back({ExitCode::kFailed, "NOT_RESTORABLE", "",
                              "cannot restore a part of the backup: " + text, ""});
  return outcome;
}

Answer<Outcome> verify_backup(Context& context) {
  CLI_LET(request, backup_request(context.invocation(), BackupAction::kVerify));
  request.topics = context.invocation().arguments();
  CLI_LET(response, send_backup_request(context, request, "cannot verify the backup"));
  return outcome_of_restore(response, "restorable");
}

/// Names the existing topics whose records --accept-loss gives up.
Answer<void> warn_of_accepted_loss(Context& context, kafka::ManageBackupsRequest request,
                                   const std::string& attempted) {
  request.validate_only = true;
  CLI_LET(restored, send_backup_request(context, request, attempted));
  CLI_LET(client, context.client());
  CLI_LET(existing, named_topics(*client, {}));
  const auto status = find_backup_status(*client).value_or(kafka::ManageBackupsResponse());
  for (const auto& topic : restored.topics) {
    const auto is_named = [&](const auto& each) { return each.name == topic.name; };
    const auto known = std::ranges::find_if(status.topics, is_named);
    if (topic.problem.empty() && std::ranges::any_of(existing.topics, is_named) &&
        (known == status.topics.end() || !known->is_backed_up))
      context.io().err << fmt::format(
          "warning: the existing topic {} has no backup; if it is replaced, its records are lost "
          "for good\n",
          topic.name);
  }
  return {};
}

Answer<Outcome> run_restore(Context& context, const kafka::ManageBackupsRequest& request,
                            const std::string& subject, const std::string& replaced) {
  if (request.accepts_loss && !request.replaces)
    return problem(usage_problem("--accept-loss", "--accept-loss needs --replace"));
  if (request.accepts_loss)
    CLI_TRY(warn_of_accepted_loss(context, request, "cannot restore " + subject));
  if (request.replaces && !request.validate_only)
    CLI_TRY(confirm_deletion(context, replaced, "with all records"));
  CLI_LET(response, send_backup_request(context, request, "cannot restore " + subject));
  Outcome outcome =
      outcome_of_restore(response, request.validate_only ? "would restore" : "restored");
  if (!request.validate_only && !outcome.items.empty())
    outcome.notes.emplace_back(
        "restart the clients that kept running; retention is paused for up to 24 hours, so "
        "correct its settings now if they were wrong");
  return outcome;
}

Answer<Outcome> restore_topic(Context& context) {
  CLI_LET(request, backup_request(context.invocation(), BackupAction::kRestoreTopic));
  request.topics = context.invocation().arguments();
  const std::string& name = request.topics.front();
  return run_restore(context, request, "topic " + name,
                     "the existing topic " + context.invocation().text_or("--as", name));
}

Answer<Outcome> restore_cluster(Context& context) {
  CLI_LET(request, backup_request(context.invocation(), BackupAction::kRestoreCluster));
  const std::vector<std::string>& arguments = context.invocation().arguments();
  request.store = arguments.front();
  request.topics.assign(arguments.begin() + 1, arguments.end());
  CLI_LET(outcome,
          run_restore(context, request, "the cluster", "the existing topics that the backup has"));
  if (!request.validate_only)
    outcome.notes.emplace_back(
        "settings, quotas, users and ACLs are restored too, and mirrors are paused; users and "
        "settings that this cluster had are unchanged");
  return std::move(outcome);
}

std::vector<Option> restore_options(std::vector<Option> options) {
  const auto flag = [](const char* name, const char* text) {
    return Option{.names = name, .text = text, .kind = ValueKind::kFlag};
  };
  options.insert(
      options.end(),
      {backup_time_option(), flag("--replace", "delete an existing topic whose name is needed"),
       flag("--accept-loss", "with --replace: also delete one that cannot be backed up first"),
       flag("--no-offsets", "leave out the committed offsets of groups"),
       flag("--accept-missing",
            "also restore a topic that lacks objects; reads of their "
            "records fail, and their partition may stay offline"),
       flag("--dry-run", "show what would be restored, change nothing"), yes_option(),
       backup_wait_option("1h")});
  return options;
}

}  // namespace

Command backup_verify_command() {
  return {
      .path = "backup verify",
      .summary = "Check that the bucket has all that a restore needs",
      .details =
          "A node reads the newest backup, its offsets and its manifests from the bucket, and "
          "checks that every data object exists, has its size, and is not archived.",
      .argument = {.name = "TOPIC",
                   .text = "topics to check; all if omitted",
                   .max = -1,
                   .is_topic = true},
      .options = {backup_time_option(),
                  {.names = "--store",
                   .value = "STORE",
                   .text = "a backup of another cluster in the bucket"},
                  {.names = "--records",
                   .text = "also download all records, and compare their checksums",
                   .kind = ValueKind::kFlag},
                  backup_wait_option("24h")},
      .shape = restored_topic_shape("restorable"),
      .examples = {{"millrace backup verify", "every day"},
                   {"millrace backup verify orders --records", "every byte of one topic"}},
      .answer = or_failed<verify_backup>,
  };
}

Command topic_restore_command() {
  return {
      .path = "topic restore",
      .summary = "Bring back a deleted topic, or an earlier state of one",
      .details =
          "Restores records, settings and the offsets of groups, in the running cluster. Without "
          "--at it uses the newest backup that has a deleted topic of this name. The topic gets a "
          "new id.",
      .argument = {.name = "NAME", .text = "the topic's name in the backup", .min = 1, .max = 1},
      .options = restore_options(
          {{.names = "--as", .value = "NEW_NAME", .text = "restore it under another name"},
           {.names = "--store",
            .value = "STORE",
            .text = "use the backups of an earlier store, from millrace backup status"}}),
      .shape = restored_topic_shape("restored, or would restore"),
      .examples = {{"millrace topic restore orders", "undo a deletion"},
                   {"millrace topic restore orders --at -2h --as orders-old",
                    "get back what retention has deleted"}},
      .answer = or_failed<restore_topic>,
  };
}

Command backup_restore_command() {
  return {
      .path = "backup restore",
      .summary = "Restore a lost cluster into a new one",
      .details =
          "Restores topics, offsets of groups, settings, quotas, users, ACLs and paused mirrors. "
          "The new cluster needs the same millrace.s3.url, or a copy of the objects. After an "
          "interruption, repeat the command.",
      .argument = {.name = "STORE",
                   .text = "the lost cluster, from millrace backup list --stores; then the topics "
                           "to restore, all if omitted",
                   .min = 1,
                   .max = -1,
                   .others = "TOPIC"},
      .options =
          restore_options({{.names = "--drill",
                            .text = "for a trial, also on fewer nodes: the old cluster keeps "
                                    "deleting its unused objects",
                            .kind = ValueKind::kFlag}}),
      .shape = restored_topic_shape("restored, or would restore"),
      .examples = {{"millrace backup restore q1Xw0dZbQ8uJ5mKc7RtA2g", "from the newest backup"},
                   {"millrace backup restore q1Xw0dZbQ8uJ5mKc7RtA2g orders payments",
                    "these topics first; a later command adds others"},
                   {"millrace backup restore q1Xw0dZbQ8uJ5mKc7RtA2g --drill",
                    "beside the running cluster"}},
      .answer = or_failed<restore_cluster>,
  };
}

}  // namespace millrace::cli
