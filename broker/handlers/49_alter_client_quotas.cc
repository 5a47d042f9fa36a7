#include "broker/handlers/49_alter_client_quotas.h"

#include "base/ip_address.h"
#include "broker/handler_support/itemized_controller_request.h"

namespace millrace::broker {
namespace {

using controller::QuotaAlteration;
using kafka::AlterClientQuotasRequest;
using kafka::AlterClientQuotasResponse;
using kafka::KafkaError;

/// With this many entities, a command stays far below the size of one metadata entry.
constexpr std::size_t kAlteredEntitiesMax = 1'000;

using PendingAlterClientQuotas =
    ItemizedControllerRequest<AlterClientQuotasResponse, &AlterClientQuotasResponse::entries>;

Result<QuotaAlteration> alteration_of(const AlterClientQuotasRequest::EntryData& entry) {
  QuotaAlteration alteration;
  for (const auto& each : entry.entity) {
    ASSIGN_OR_RETURN(const auto type, controller::parse_entity_type(each.entity_type));
    controller::EntityPart& part = alteration.entity.*type.part;
    if (part.is_present())
      return fail(ErrorCode::kInvalidRequest, fmt::format("the entity has two of {}", type.name));
    part = controller::EntityPart::of(each.entity_name);
  }
  if (auto address = canonical_ip_address(alteration.entity.ip.name))
    alteration.entity.ip.name = *std::move(address);
  for (const auto& op : entry.ops) {
    ASSIGN_OR_RETURN(const auto key, controller::parse_quota_key(op.key));
    alteration.changes.push_back({key, op.remove ? std::nullopt : std::optional(op.value)});
  }
  RETURN_IF_ERROR(controller::check_quota_alteration(alteration));
  return alteration;
}

struct RequestRefusal {
  KafkaError error;
  std::string message;
};

std::optional<RequestRefusal> check_quota_request(HandlerContext& context, const Call& call,
                                                  const AlterClientQuotasRequest& request) {
  if (!context.access(call).cluster(Operation::kAlterConfigs))
    return RequestRefusal{KafkaError::kClusterAuthorizationFailed,
                          "not allowed to change quotas; that needs AlterConfigs on the cluster"};
  if (auto reason = controller::why_no_quotas(context.metadata().image().version_level()))
    return RequestRefusal{KafkaError::kUnsupportedVersion, *std::move(reason)};
  if (request.entries.size() <= kAlteredEntitiesMax) return std::nullopt;
  return RequestRefusal{
      KafkaError::kInvalidRequest,
      fmt::format("a request may alter at most {} entities; split it", kAlteredEntitiesMax)};
}

void audit_alteration(HandlerContext& context, const Call& call,
                      const QuotaAlteration& alteration) {
  for (const auto& [key, value] : alteration.changes) {
    context.audit().add_access_change(
        call, value ? Operation::kAlter : Operation::kDelete,
        fmt::format("quota {}{} of {}", name_of(key), value ? fmt::format("={}", *value) : "",
                    describe(alteration.entity)));
  }
}

}  // namespace

void start_alter_client_quotas(HandlerContext& context, Call call,
                               AlterClientQuotasRequest request) {
  const auto refusal = check_quota_request(context, call, request);
  auto pending = std::make_unique<PendingAlterClientQuotas>(call);
  controller::AlterQuotas command{{}, request.validate_only};
  for (const auto& entry : request.entries) {
    auto& result = pending->response.entries.emplace_back();
    result.error_message.reset();
    for (const auto& part : entry.entity)
      result.entity.push_back({part.entity_type, part.entity_name, {}});
    if (refusal) {
      result.error_code = refusal->error;
      result.error_message = refusal->message;
    } else if (auto alteration = alteration_of(entry); !alteration) {
      result.error_code = to_kafka(alteration.error().code);
      result.error_message = alteration.error().message;
    } else {
      if (!request.validate_only) audit_alteration(context, call, *alteration);
      pending->places.push_back(pending->response.entries.size() - 1);
      command.entities.push_back(*std::move(alteration));
    }
  }
  if (command.entities.empty()) return pending->finish(context, {});
  submit_and_wait(context, std::move(pending), controller::Command{std::move(command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
