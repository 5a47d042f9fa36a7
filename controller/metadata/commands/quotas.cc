#include <cmath>

#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "controller/metadata/quota_wire.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {
namespace {

Result<QuotaChange> read_quota_change(const pb::QuotaAlteration::Change& from) {
  ASSIGN_OR_RETURN(const QuotaKey key, choice_of(from.key(), QuotaKey::kProducerByteRate,
                                                 QuotaKey::kConnectionCreationRate));
  if (std::isnan(from.value())) return malformed("the value of a quota is not a number");
  return QuotaChange{key, from.has_value() ? std::optional(from.value()) : std::nullopt};
}

Result<QuotaAlteration> read_quota_alteration(const pb::QuotaAlteration& from) {
  QuotaAlteration alteration{read_quota_entity(from), {}};
  RETURN_IF_ERROR(read_each(from.changes(), alteration.changes, read_quota_change));
  return alteration;
}

}  // namespace

void fill(const AlterQuotas& from, pb::Request& to) {
  auto& body = *to.mutable_alter_quotas();
  body.set_validate_only(from.validate_only);
  for (const QuotaAlteration& alteration : from.entities) {
    auto& entity = *body.add_entities();
    fill_quota_entity(alteration.entity, entity);
    for (const auto& [key, value] : alteration.changes) {
      auto& change = *entity.add_changes();
      change.set_key(static_cast<std::uint32_t>(key));
      if (value) change.set_value(*value);
    }
  }
}

Result<AlterQuotas> read_alter_quotas(const pb::Request& request) {
  AlterQuotas command;
  command.validate_only = request.alter_quotas().validate_only();
  RETURN_IF_ERROR(
      read_each(request.alter_quotas().entities(), command.entities, read_quota_alteration));
  return command;
}

}  // namespace millrace::controller::commands
