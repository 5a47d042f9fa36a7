#include "cli/backup/backup_requests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/client/explain.h"
#include "cli/offline/machine.h"
#include "cli/text/duration.h"
#include "cli/text/moment.h"

namespace millrace::cli {

Option backup_wait_option(const char* fallback) {
  return {.names = "--wait",
          .value = "DURATION",
          .text = "how long the node may work",
          .kind = ValueKind::kDuration,
          .fallback = fallback};
}

Option backup_time_option() {
  return {.names = "--at",
          .value = "TIME",
          .text =
              "use the newest backup up to this time: 2026-01-31T08:00 (UTC), milliseconds since "
              "1970, or -15m"};
}

Answer<kafka::ManageBackupsRequest> backup_request(const Invocation& invocation,
                                                   kafka::BackupAction action) {
  kafka::ManageBackupsRequest request;
  request.action = static_cast<std::int8_t>(action);
  const Option* const option = invocation.command().option("--wait");
  CLI_LET(wait,
          parse_duration(invocation.text_or("--wait", option != nullptr ? option->fallback : "1m"),
                         "--wait"));
  request.timeout_ms = static_cast<std::int32_t>(std::min<std::int64_t>(wait.count(), INT32_MAX));
  if (const auto at = invocation.text("--at")) {
    CLI_LET(moment, parse_moment(*at, wall_now(), "--at"));
    request.time_ms = std::max<std::int64_t>(0, moment.value());
  }
  for (const char* const name : {"--store", "--as"}) {
    if (invocation.text(name) == "")
      return problem(usage_problem(name, std::string(name) + " is empty"));
  }
  request.store = invocation.text_or("--store", "");
  request.new_name = invocation.text_or("--as", "");
  request.replaces = invocation.has("--replace");
  request.skips_offsets = invocation.has("--no-offsets");
  request.accepts_missing = invocation.has("--accept-missing");
  request.accepts_loss = invocation.has("--accept-loss");
  request.reads_records = invocation.has("--records");
  request.is_drill = invocation.has("--drill");
  request.validate_only = invocation.has("--dry-run");
  return request;
}

Answer<kafka::ManageBackupsResponse> send_backup_request(Context& context,
                                                         const kafka::ManageBackupsRequest& request,
                                                         const std::string& attempted) {
  using enum kafka::BackupAction;
  const auto action = static_cast<kafka::BackupAction>(request.action);
  const bool changes =
      !request.validate_only && (action == kRestoreTopic || action == kRestoreCluster ||
                                 action == kAdoptStore || action == kResetStore);
  CLI_LET(client, context.client());
  CLI_LET(node, client->any_node());
  CLI_LET(response, node->ask_long<kafka::ManageBackupsResponse>(
                        [&](std::int16_t) { return request; }, changes,
                        std::chrono::milliseconds(action == kStatus ? 0 : request.timeout_ms)));
  if (response.error_code == kafka::KafkaError::kNone) return std::move(response);
  Problem refusal = refused_by_node(
      response.error_code, response.error_message.value_or(""),
      request.topics.size() == 1 ? request.topics.front() : request.store, attempted);
  if (refusal.exit == ExitCode::kTimedOut)
    refusal.hint = "see the log of the node; the command can be repeated";
  return problem(std::move(refusal));
}

std::optional<kafka::ManageBackupsResponse> find_backup_status(Client& client) {
  auto response = client.ask<kafka::ManageBackupsResponse>(
      [](std::int16_t) { return kafka::ManageBackupsRequest(); });
  if (!response || response->store.empty()) return std::nullopt;
  return std::move(*response);
}

std::vector<std::string> topics_without_backup(const kafka::ManageBackupsResponse& response) {
  std::vector<std::string> names;
  for (const auto& topic : response.topics) {
    if (!topic.is_backed_up) names.push_back(topic.name);
  }
  return names;
}

bool warn_of_missing_backups(Context& context, const kafka::ManageBackupsResponse& status) {
  const std::vector<std::string> names = topics_without_backup(status);
  if (!names.empty())
    context.io().err << fmt::format(
        "the records of these topics are not backed up, and cannot be restored: {}\n",
        fmt::join(names, ", "));
  return names.size() < status.topics.size();
}

Json moment_json(std::int64_t ms) {
  return ms < 0 ? Json() : Json(moment_text(TimestampMs(ms)));
}

}  // namespace millrace::cli
