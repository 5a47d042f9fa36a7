#include "cli/backup/backup_before_loss.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include "cli/backup/backup_requests.h"
#include "cli/commands/topic_configs.h"
#include "cli/text/moment.h"

namespace millrace::cli {

namespace {

constexpr std::int32_t kBackupBeforeLossMs = 30'000;

bool decides_retention(std::string_view name) {
  return name.starts_with("retention.") || name.starts_with("log.retention.") ||
         name.ends_with("cleanup.policy") || name.starts_with("millrace.retention.groups");
}

/// A negative number stands for no limit.
std::optional<std::int64_t> limit_in(const std::optional<std::string>& text) {
  std::int64_t number = 0;
  if (!text || !absl::SimpleAtoi(*text, &number)) return std::nullopt;
  return number < 0 ? INT64_MAX : number;
}

}  // namespace

bool may_delete_records(const std::vector<DescribedConfig>& current,
                        const std::vector<ConfigChange>& changes) {
  return std::ranges::any_of(changes, [&](const ConfigChange& change) {
    if (!decides_retention(change.name) || change.name == "log.retention.check.interval.ms")
      return false;
    const auto found = std::ranges::find(current, change.name, &DescribedConfig::name);
    if (found == current.end()) return true;
    const auto before = limit_in(found->value);
    const auto after = limit_in(change.value);
    return before && after ? *after < *before : found->value != change.value;
  });
}

/// A user who may not describe the cluster may still see the settings of topics.
bool has_backed_up_topic(Context& context, Client& client, const std::vector<std::string>& topics) {
  if (auto status = find_backup_status(client)) {
    std::erase_if(status->topics, [&](const auto& each) {
      return !topics.empty() && std::ranges::count(topics, each.name) == 0;
    });
    return warn_of_missing_backups(context, *status);
  }
  const auto node = client.any_node();
  if (topics.empty() || !node || !(*node)->has(kafka::ApiKey::kManageBackups)) return false;
  const auto configs = topic_configs(client, topics, {"remote.storage.enable"});
  return configs && std::ranges::any_of(*configs, [](const auto& each) {
           const auto found = each.second.overrides.find("remote.storage.enable");
           return found != each.second.overrides.end() && found->second == "true";
         });
}

void back_up_before_loss(Context& context, Client& client, const std::vector<std::string>& topics) {
  if (!has_backed_up_topic(context, client, topics)) return;
  context.io().err << "making a backup first, for up to 30 s\n";
  const auto response =
      send_backup_request(context,
                          {.action = static_cast<std::int8_t>(kafka::BackupAction::kBackUp),
                           .timeout_ms = kBackupBeforeLossMs},
                          "cannot make a backup first");
  if (!response || response->backups.empty()) {
    context.io().err << fmt::format(
        "warning: {}; a restore has only the records of earlier backups\n",
        response ? "no backup was made first" : response.error().message);
    return;
  }
  if (!response->gaps.empty())
    context.io().err << fmt::format("warning: the backup is partial: {}\n", response->gaps.front());
  context.io().err << fmt::format(
      "to get the records back: millrace topic restore {} --at {} --as NEW_NAME\n",
      topics.size() == 1 ? topics.front() : "TOPIC",
      moment_text(TimestampMs(response->backups.front().time_ms)));
}

void back_up_before_changes(Context& context, Client& client,
                            const std::vector<ConfigResource>& resources,
                            const std::vector<ConfigChange>& changes) {
  if (!may_delete_records({}, changes)) return;
  const auto node = client.any_node();
  if (!node) return;  // the change itself reports that
  std::vector<std::string> topics;
  bool deletes_records = false;
  for (const ConfigResource& resource : resources) {
    if (!may_delete_records(
            describe_configs(**node, resource).value_or(std::vector<DescribedConfig>()), changes))
      continue;
    deletes_records = true;
    if (resource.type == kTopicResource) topics.push_back(resource.name);
  }
  if (deletes_records) back_up_before_loss(context, client, topics);
}

}  // namespace millrace::cli
