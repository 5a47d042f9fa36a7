#include <fmt/format.h>

#include "cli/backup/backup_requests.h"
#include "cli/backup/tier_view.h"
#include "cli/client/explain.h"
#include "cli/commands/commands.h"
#include "cli/commands/config_requests.h"
#include "cli/commands/node_items.h"
#include "cli/commands/topic_choice.h"
#include "cli/commands/topic_configs.h"
#include "cli/confirmation.h"

namespace millrace::cli {

namespace {

using kafka::BackupAction;

Shape backup_shape() {
  return {.fields = {{"time", FieldType::kString, "when its metadata was read; a value for --at"},
                     {"kind", FieldType::kString,
                      "complete, partial, or deletion (made before a topic was deleted)"},
                     {"store", FieldType::kString, "the cluster's folder in the bucket"},
                     {"deleted_topics", FieldType::kString,
                      "for a deletion: the first 16 topics, with commas", true}},
          .columns = {{"TIME", "time"},
                      {"KIND", "kind"},
                      {"STORE", "store"},
                      {"DELETED", "deleted_topics"}},
          .name = "time"};
}

Answer<Outcome> request_backups(Context& context, BackupAction action,
                                const std::string& attempted) {
  CLI_LET(request, backup_request(context.invocation(), action));
  CLI_LET(response, send_backup_request(context, request, attempted));
  Outcome outcome;
  for (const auto& backup : response.backups)
    outcome.items.push_back(
        {{"time", moment_json(backup.time_ms)},
         {"kind", backup.kind},
         {"store", backup.store},
         {"deleted_topics", backup.deleted_topics.empty()
                                ? Json()
                                : Json(fmt::format("{}", fmt::join(backup.deleted_topics, ",")))}});
  for (const std::string& gap : response.gaps)
    outcome.errors.push_back(
        {ExitCode::kFailed, "PARTIAL_BACKUP", "", "the backup is partial: " + gap, ""});
  if (outcome.items.empty()) outcome.notes.emplace_back("there are no backups");
  return outcome;
}

Answer<Outcome> back_up_now(Context& context) {
  return request_backups(context, BackupAction::kBackUp, "cannot make a backup");
}

Answer<Outcome> list_backups(Context& context) {
  const bool lists_stores = context.invocation().has("--stores");
  if (lists_stores && context.invocation().has("--store"))
    return problem(usage_problem("--stores", "give either --store or --stores"));
  return request_backups(context, lists_stores ? BackupAction::kListStores : BackupAction::kList,
                         "cannot list the backups");
}

Answer<Outcome> show_backup_status(Context& context) {
  CLI_LET(status, send_backup_request(context, {}, "cannot describe the backups"));
  if (status.store.empty())
    return problem({ExitCode::kFailed, "NO_BACKUPS", "", "this cluster makes no backups",
                    "give the nodes a bucket (millrace.s3.url), and run millrace backup enable"});
  Outcome outcome;
  Json others = Json::array();
  for (const auto& other : status.other_stores) {
    others.push_back({{"id", other.id}, {"adopted", other.is_adopted}});
    outcome.table_footer.push_back(fmt::format(
        "earlier store {}: {}", other.id,
        other.is_adopted ? "adopted" : "nothing is deleted there until millrace tier adopt"));
  }
  const std::vector<std::string> names = topics_without_backup(status);
  if (!names.empty())
    outcome.table_footer.push_back(
        fmt::format("topics whose records are not backed up: {}", fmt::join(names, ", ")));
  Json topics = Json::array();
  for (const std::string& name : names) topics.push_back({{"name", name}});
  outcome.items.push_back({{"store", status.store},
                           {"complete_at", moment_json(status.complete_time_ms)},
                           {"swept_at", moment_json(status.sweep_time_ms)},
                           {"interval_ms", status.interval_ms},
                           {"keep_ms", status.keep_ms},
                           {"topics_without_backup", std::move(topics)},
                           {"other_stores", std::move(others)}});
  return outcome;
}

/// Without names, a topic whose owner has switched the uploads off stays so.
Answer<std::string> enable_uploads(NodeSession& node, const Invocation& invocation,
                                   const std::string& topic, const TopicConfigs& configs) {
  const auto is_set_to = [&](const char* name, const char* value) {
    return configs.overrides.contains(name) && configs.overrides.at(name) == value;
  };
  const bool is_paused = is_set_to("remote.log.copy.disable", "true");
  if (!is_paused && is_set_to("remote.storage.enable", "true")) return "enabled already";
  if (invocation.arguments().empty() && (is_paused || is_set_to("remote.storage.enable", "false")))
    return "left off";
  CLI_TRY(
      change_configs(node, {kTopicResource, topic},
                     {{"remote.storage.enable", "true"}, {"remote.log.copy.disable", std::nullopt}},
                     invocation.has("--dry-run")));
  return invocation.has("--dry-run") ? "would enable" : "enabled";
}

Answer<Outcome> enable_backups(Context& context) {
  const Invocation& invocation = context.invocation();
  CLI_LET(client, context.client());
  CLI_LET(metadata, named_topics(*client, invocation.arguments()));
  // This tests the bucket before any setting changes. The first backup creates the store.
  const bool only_checks = invocation.has("--dry-run") || find_backup_status(*client);
  CLI_LET(test, backup_request(invocation,
                               only_checks ? BackupAction::kListStores : BackupAction::kBackUp));
  test.validate_only = only_checks;
  CLI_TRY(send_backup_request(context, test, "cannot enable backups"));
  CLI_LET(node, client->any_node());
  Outcome outcome;
  if (invocation.arguments().empty()) {
    CLI_TRY(change_configs(*node, {}, {{"millrace.tier.new.topics", "true"}},
                           invocation.has("--dry-run")));
    if (!invocation.has("--dry-run")) outcome.notes.emplace_back("new topics are backed up too");
  }
  for (const auto& topic : metadata.topics) {
    if (topic.is_internal && invocation.arguments().empty()) continue;
    const std::string name = topic.name.value_or("");
    CLI_LET(configs, topic_configs(*client, {name}));
    const auto result = enable_uploads(*node, invocation, name, configs[name]);
    result ? outcome.items.push_back({{"name", name}, {"result", *result}})
           : outcome.errors.push_back(result.error());
  }
  const auto others =
      topics_without_backup(find_backup_status(*client).value_or(kafka::ManageBackupsResponse()));
  if (!others.empty() && !invocation.has("--dry-run"))
    outcome.notes.push_back(
        fmt::format("the records of these topics are not backed up: {}", fmt::join(others, ", ")));
  return outcome;
}

Answer<Outcome> adopt_store(Context& context) {
  CLI_LET(request, backup_request(context.invocation(), BackupAction::kAdoptStore));
  request.store = context.invocation().arguments().front();
  CLI_TRY(confirm_adoption(context, "store " + request.store));
  CLI_TRY(send_backup_request(context, request, "cannot adopt the store"));
  Outcome outcome;
  outcome.items.push_back({{"store", request.store}, {"result", "adopted"}});
  return outcome;
}

/// Prints the topics that have records only in the lost store.
void warn_of_lost_records(Context& context, Client& client) {
  if (const auto brokers = registered_brokers(client)) {
    for (const NodeView& node : brokers->nodes) {
      if (node.fenced.value_or(false))
        context.io().err << fmt::format(
            "warning: node {} is down, so it is unknown whether its bucket has the store, and what "
            "its offline partitions lose\n",
            node.id.value());
    }
  }
  const auto metadata = named_topics(client, {});
  std::vector<std::string> names;
  for (const auto& topic : metadata ? metadata->topics : decltype(metadata->topics)())
    names.push_back(topic.name.value_or(""));
  const auto configs = topic_configs(client, names, {"remote.storage.enable"});
  if (!metadata || !configs) {
    context.io().err << "warning: it is unknown which topics have records only in the bucket\n";
    return;
  }
  const TierView tiers(client, *metadata, *configs);
  for (const std::string& name : names) {
    if (const std::int64_t count = tiers.offsets_only_in_bucket(name); count > 0)
      context.io().err << fmt::format("warning: {} loses {} offsets that are on no leader's disk\n",
                                      name, count);
  }
}

/// One node with a wrong millrace.s3.url must not make the cluster give up its store.
Answer<void> check_reset_on_all_nodes(Client& client, kafka::ManageBackupsRequest request) {
  request.validate_only = true;
  CLI_LET(cluster, client.cluster_metadata());
  for (const auto& broker : cluster.brokers) {
    CLI_LET(node, client.advertised_node(cluster, broker.node_id));
    CLI_LET(response, node->ask_long<kafka::ManageBackupsResponse>(
                          [&](std::int16_t) { return request; }, false,
                          std::chrono::milliseconds(request.timeout_ms)));
    if (response.error_code != kafka::KafkaError::kNone)
      return problem(refused_by_node(
          response.error_code, response.error_message.value_or(""), to_string(broker.node_id),
          fmt::format("node {} cannot begin a new store", to_string(broker.node_id))));
  }
  return {};
}

Answer<Outcome> reset_store(Context& context) {
  CLI_LET(request, backup_request(context.invocation(), BackupAction::kResetStore));
  CLI_LET(client, context.client());
  CLI_TRY(check_reset_on_all_nodes(*client, request));
  warn_of_lost_records(context, *client);
  Outcome outcome;
  if (request.validate_only) {
    outcome.items.push_back({{"store", Json()}, {"result", "would reset"}});
    return outcome;
  }
  CLI_TRY(confirm_deletion(context, "all backups", "and the records that are on no leader's disk"));
  CLI_LET(response, send_backup_request(context, request, "cannot begin a new store"));
  outcome.items.push_back({{"store", response.store}, {"result", "reset"}});
  outcome.notes.emplace_back(
      "the leaders upload their records again; millrace backup now --wait 1h waits for that");
  return outcome;
}

}  // namespace

Command backup_reset_command() {
  return {
      .path = "backup reset",
      .summary = "Start over in a bucket that lacks this cluster's objects",
      .details =
          "For a bucket that was lost or emptied, or after all nodes have got a new one. The "
          "cluster forgets its backups and the records that were only in the old bucket, takes a "
          "new store, and uploads what its disks have.",
      .options = {yes_option(),
                  {.names = "--dry-run",
                   .text = "show which records would be lost, change nothing",
                   .kind = ValueKind::kFlag}},
      .shape = {.fields = {{"store", FieldType::kString, "id of the new store", true},
                           {"result", FieldType::kString, "reset, or would reset"}},
                .columns = {{"STORE", "store"}, {"RESULT", "result"}},
                .name = "store"},
      .examples = {{"millrace backup reset --dry-run", "what would be lost"},
                   {"millrace backup reset", "asks first"}},
      .answer = or_failed<reset_store>,
  };
}

Command backup_enable_command() {
  return {
      .path = "backup enable",
      .summary = "Back up the records of topics to the bucket",
      .details =
          "Sets remote.storage.enable=true. Without names it does so for all topics that do not "
          "have it switched off, and for future ones. The records also stay on disk, unless local "
          "retention is set.",
      .argument = {.name = "TOPIC",
                   .text = "topics to back up; all if omitted",
                   .max = -1,
                   .is_topic = true},
      .options = {regex_option(),
                  {.names = "--dry-run",
                   .text = "show what would change, change nothing",
                   .kind = ValueKind::kFlag}},
      .shape = {.fields = {{"name", FieldType::kString, "name of the topic"},
                           {"result", FieldType::kString,
                            "enabled, would enable, enabled already, or left off"}},
                .columns = {{"NAME", "name"}, {"RESULT", "result"}},
                .name = "name"},
      .examples = {{"millrace backup enable", "all topics, also future ones"},
                   {"millrace backup enable orders", "one topic"}},
      .answer = with_patterns<or_failed<enable_backups>>,
  };
}

Command backup_now_command() {
  return {
      .path = "backup now",
      .summary = "Make a backup, in addition to the scheduled ones",
      .details =
          "If records or offsets are not uploaded in time, the backup is partial. The command then "
          "names what it lacks, and exits with 1.",
      .options = {backup_wait_option("1m")},
      .shape = backup_shape(),
      .examples = {{"millrace backup now", "before a risky change"},
                   {"millrace backup now --wait 1h", "wait for the first upload of large topics"}},
      .answer = or_failed<back_up_now>,
  };
}

Command backup_list_command() {
  return {
      .path = "backup list",
      .summary = "List the backups that can be restored",
      .details = "The newest is the last.",
      .options = {{.names = "--store",
                   .value = "STORE",
                   .text = "those of another cluster in the bucket"},
                  {.names = "--stores",
                   .text = "the newest backup of every cluster in the bucket",
                   .kind = ValueKind::kFlag}},
      .shape = backup_shape(),
      .examples = {{"millrace backup list", "of this cluster"},
                   {"millrace backup list --stores", "find a lost cluster"}},
      .answer = or_failed<list_backups>,
  };
}

Command backup_status_command() {
  return {
      .path = "backup status",
      .summary = "Show the newest complete backup, and what backups lack",
      .details = "It does not read the bucket. It exits with 1 if the cluster makes no backups.",
      .shape = {.fields = {{"store", FieldType::kString, "the cluster's folder in the bucket"},
                           {"complete_at", FieldType::kString, "time of the newest complete backup",
                            true},
                           {"swept_at", FieldType::kString, "when unused objects were last deleted",
                            true},
                           {"interval_ms", FieldType::kInteger, "millrace.backup.interval.ms"},
                           {"keep_ms", FieldType::kInteger, "millrace.backup.keep.ms"},
                           {"topics_without_backup",
                            FieldType::kObjects,
                            "topics whose records are not uploaded",
                            false,
                            {{"name", FieldType::kString, "name of the topic"}}},
                           {"other_stores",
                            FieldType::kObjects,
                            "stores that the cluster has left or was restored from",
                            false,
                            {{"id", FieldType::kString, "id of the store"},
                             {"adopted", FieldType::kBoolean,
                              "the cluster deletes unused objects there"}}}},
                .columns = {{"STORE", "store"},
                            {"COMPLETE_AT", "complete_at"},
                            {"SWEPT_AT", "swept_at"}},
                .name = "store"},
      .examples = {{"millrace backup status", "an overview"},
                   {"millrace backup status -o name", "the id of the store"}},
      .answer = or_failed<show_backup_status>,
  };
}

Command tier_adopt_command() {
  return {
      .path = "tier adopt",
      .summary = "Let the cluster delete unused objects in an earlier store",
      .details =
          "Declares that no other cluster needs the store. After millrace.backup.keep.ms, its "
          "backups and all objects that this cluster does not use are deleted.",
      .argument = {.name = "STORE",
                   .text = "an earlier store from millrace backup status",
                   .min = 1,
                   .max = 1},
      .options = {yes_option()},
      .shape = {.fields = {{"store", FieldType::kString, "id of the store"},
                           {"result", FieldType::kString, "adopted"}},
                .columns = {{"STORE", "store"}, {"RESULT", "result"}},
                .name = "store"},
      .examples = {{"millrace tier adopt q1Xw0dZbQ8uJ5mKc7RtA2g", "asks first"},
                   {"millrace tier adopt q1Xw0dZbQ8uJ5mKc7RtA2g --yes", "in a script"}},
      .answer = or_failed<adopt_store>,
  };
}

}  // namespace millrace::cli
