#include "broker/backup/restore_access.h"

#include <fmt/format.h>

#include "broker/requests/access.h"

namespace millrace::broker {

namespace {

Status check_denials(const Access& access, const std::vector<RestoredName>& names) {
  const auto denied = [](const char* operation, const std::string& topic) {
    return fail(ErrorCode::kTopicAuthorizationFailed,
                fmt::format("an ACL denies this user to {} topic '{}', so nothing was restored",
                            operation, topic));
  };
  for (const RestoredName& each : names) {
    if (access.is_denied_on_topic(Operation::kRead, each.source))
      return denied("read", each.source);
    if (each.replaces && access.is_denied_on_topic(Operation::kDelete, each.target))
      return denied("delete", each.target);
  }
  return {};
}

}  // namespace

Status authorize_restore(ShardContext& shard, const Call& call,
                         const std::vector<RestoredName>& names, const std::string& action) {
  AuditTrail trail;
  const Access access(shard.config.authorizer, call, &trail);
  Status allowed = check_denials(access, names);
  for (const RestoredName& each : names) {
    if (!allowed || action.empty()) break;
    const std::string what = fmt::format("{} of {} as {}", action, each.source, each.target);
    if (each.replaces) access.audit_action(Operation::kDelete, "Topic:" + each.target, what);
    access.audit_action(Operation::kRead, "Topic:" + each.source, what);
  }
  for (AuditReport& report : trail.take()) shard.output.reports.emplace_back(std::move(report));
  return allowed;
}

}  // namespace millrace::broker
