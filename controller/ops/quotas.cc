#include <fmt/format.h>

#include <map>

#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {
namespace {

/// Returns the records for those changes that make a difference. `count` is the number of quotas in
/// the cluster, and is updated on success.
Result<MetadataTransaction> plan_alteration(const Quotas& quotas, const QuotaAlteration& alteration,
                                            std::size_t& count) {
  RETURN_IF_ERROR(check_quota_alteration(alteration));
  MetadataTransaction records;
  std::size_t new_count = count;
  for (const auto& [key, value] : alteration.changes) {
    QuotaId id{alteration.entity, key};
    const auto old = quotas.find(id);
    const auto old_value = old == quotas.end() ? std::nullopt : std::optional(old->second);
    if (old_value == value) continue;
    if (!old_value) ++new_count;
    if (!value) --new_count;
    records.emplace_back(QuotaRecord{std::move(id), value});
  }
  if (new_count > kQuotasMax) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("a cluster has at most {} quotas; a default quota covers many clients",
                            kQuotasMax));
  }
  count = new_count;
  return records;
}

}  // namespace

Plan plan(const Context& context, const AlterQuotas& command) {
  if (auto reason = why_no_quotas(context.image.version_level()))
    return refuse(ErrorCode::kUnsupportedVersion, *std::move(reason));
  std::map<QuotaEntity, int> times_named;
  for (const QuotaAlteration& alteration : command.entities) ++times_named[alteration.entity];
  const Quotas& quotas = *context.image.quotas();
  std::size_t count = quotas.size();
  Plan plan;
  for (const QuotaAlteration& alteration : command.entities) {
    ItemResult& item = plan.result.items.emplace_back();
    if (times_named.at(alteration.entity) > 1) {
      item.error = Error{ErrorCode::kInvalidRequest, "the request names this entity twice"};
    } else if (auto records = plan_alteration(quotas, alteration, count); !records) {
      item.error = std::move(records).error();
    } else if (!command.validate_only) {
      plan.records.insert(plan.records.end(), records->begin(), records->end());
    }
  }
  return plan;
}

}  // namespace millrace::controller
