#include "broker/requests/audit_trail.h"

#include <fmt/format.h>

#include <utility>

#include "base/utf8.h"
#include "broker/requests/api_entry.h"

namespace millrace::broker {
namespace {

bool is_change(Operation operation) {
  return operation == Operation::kCreate || operation == Operation::kDelete ||
         operation == Operation::kAlter || operation == Operation::kAlterConfigs;
}

AuditReport make_audit_report(AuditReport::Kind kind, const Call& call, Operation operation,
                              std::string resource) {
  return {.kind = kind,
          .principal = call.context.principal,
          .client_host = call.context.client_host,
          .api = std::string(call.api->info().name),
          .operation = std::string(controller::name_of(operation)),
          .resource = as_utf8(std::move(resource))};
}

}  // namespace

void AuditTrail::add_decision(const Call& call, Operation operation, ResourceType type,
                              std::string_view name, const AclDecision& decision) {
  if (decision.is_allowed && !is_change(operation)) return;
  if (!decision.is_allowed && ++denials_ - denials_taken_ > kDenialsMax) return;
  auto report = make_audit_report(
      decision.is_allowed ? AuditReport::Kind::kChange : AuditReport::Kind::kDenial, call,
      operation, fmt::format("{}:{}", controller::name_of(type), name.substr(0, kNameBytesMax)));
  report.rule = controller::describe(decision);
  // Skips duplicates: handlers check a topic once for each of its partitions.
  if (reports_.empty() || reports_.back() != report) reports_.push_back(std::move(report));
}

void AuditTrail::add_action(const Call& call, Operation operation, std::string resource,
                            std::string action) {
  reports_.push_back(
      make_audit_report(AuditReport::Kind::kChange, call, operation, std::move(resource)));
  reports_.back().rule = "Alter on the cluster allows " + std::move(action);
}

void AuditTrail::add_access_change(const Call& call, Operation operation, std::string what) {
  reports_.push_back(
      make_audit_report(AuditReport::Kind::kAccessChange, call, operation, std::move(what)));
}

std::vector<AuditReport> AuditTrail::take() {
  denials_taken_ = denials_;
  return std::exchange(reports_, {});
}

}  // namespace millrace::broker
