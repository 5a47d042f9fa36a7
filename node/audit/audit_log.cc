#include "node/audit/audit_log.h"

namespace millrace::node {
namespace {

const char* audit_message(broker::AuditReport::Kind kind) {
  switch (kind) {
    case broker::AuditReport::Kind::kDenial:
      return "denied a request";
    case broker::AuditReport::Kind::kChange:
      return "allowed a change";
    case broker::AuditReport::Kind::kAccessChange:
      break;
  }
  return "a client requests a change of ACLs or credentials";
}

LogField unless_empty(std::string_view key, const std::string& value) {
  return {value.empty() ? "" : key, value};
}

}  // namespace

std::optional<LogField> AuditLog::Limits::try_take(const std::string& key, MonotonicTime now) {
  if (by_key_.size() >= kKeysMax && !by_key_.contains(key)) by_key_.clear();
  auto& own = by_key_.try_emplace(key, lines_max_, kInterval).first->second;
  if (!own.allow(now) || !of_all_.allow(now)) return std::nullopt;
  auto left_out = own.take_suppressed();
  return left_out.key.empty() ? of_all_.take_suppressed() : std::move(left_out);
}

bool AuditLog::write(const broker::AuthenticationReport& report, MonotonicTime now) {
  const bool is_refused = !report.refusal.empty();
  // A client that fails authentication can claim any name, so it is limited by its host.
  const auto left_out = is_refused ? refused_logins_.try_take(report.client_host, now)
                                   : authentications_.try_take(report.principal, now);
  if (!left_out) return false;
  log(is_refused ? LogLevel::kWarn : LogLevel::kInfo,
      is_refused ? "a client could not log in" : "a client logged in",
      {{"principal", report.principal},
       {"mechanism", report.mechanism},
       {"client", report.client_host},
       {"listener", report.listener},
       unless_empty("reason", report.refusal),
       {"part", "audit"},
       *left_out});
  return true;
}

bool AuditLog::write(const broker::AuditReport& report, MonotonicTime now) {
  const bool is_denial = report.kind == broker::AuditReport::Kind::kDenial;
  const auto left_out = (is_denial ? denials_ : changes_).try_take(report.principal, now);
  if (!left_out) return false;
  log(is_denial ? LogLevel::kWarn : LogLevel::kInfo, audit_message(report.kind),
      {{"principal", report.principal},
       {"client", report.client_host},
       {"api", report.api},
       {"operation", report.operation},
       {"resource", report.resource},
       unless_empty("rule", report.rule),
       {"part", "audit"},
       *left_out});
  return true;
}

void AuditLog::write_console_read(const broker::AuditReport& report) {
  log_info("a client reads records in the console", {{"principal", report.principal},
                                                     {"client", report.client_host},
                                                     {"resource", report.resource},
                                                     {"rule", report.rule},
                                                     {"part", "audit"}});
}

}  // namespace millrace::node
