#include "controller/metadata/subjects/quotas.h"

#include <bit>
#include <cmath>

#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

/// The record and the command have messages of their own, with the same fields for the entity.
template <class Message>
void fill_quota_entity(const QuotaEntity& from, Message& to) {
  const auto fill = [](const EntityPart& part, auto& message) {
    if (part.kind == EntityPart::Kind::kNamed) message.set_name(part.name);
  };
  if (from.user.is_present()) fill(from.user, *to.mutable_user());
  if (from.client_id.is_present()) fill(from.client_id, *to.mutable_client_id());
  if (from.ip.is_present()) fill(from.ip, *to.mutable_ip());
}

template <class Message>
QuotaEntity read_quota_entity(const Message& from) {
  const auto read = [](bool is_present, const auto& part) {
    if (!is_present) return EntityPart();
    return EntityPart::of(part.has_name() ? std::optional(part.name()) : std::nullopt);
  };
  return {read(from.has_user(), from.user()), read(from.has_client_id(), from.client_id()),
          read(from.has_ip(), from.ip())};
}

// --- The record ---

void fill_quota(const QuotaRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_quota();
  fill_quota_entity(from.id.entity, to);
  to.set_key(static_cast<std::uint32_t>(from.id.key));
  if (from.value) to.set_value(*from.value);
}

Result<QuotaRecord> read_quota(const metadata::v1::Record& entry) {
  const auto& from = entry.quota();
  RETURN_IF_ERROR(entries::check_known(from));
  for (const auto* part : {&from.user(), &from.client_id(), &from.ip()})
    RETURN_IF_ERROR(entries::check_known(*part));
  QuotaRecord record{{read_quota_entity(from)}, std::nullopt};
  ASSIGN_OR_RETURN(record.id.key,
                   entries::choice_of(from.key(), QuotaKey::kProducerByteRate,
                                      QuotaKey::kConnectionCreationRate, "quota key"));
  if (from.has_value()) record.value = from.value();
  const Status checked =
      check_quota_alteration({record.id.entity, {{record.id.key, record.value}}});
  if (!checked) return entries::corrupt("an invalid quota: " + checked.error().message);
  return record;
}

std::uint64_t hash_of_quota(const QuotaId& id, double value) {
  ItemHash hash(ItemKind::kQuota);
  for (const EntityType& type : kEntityTypes) {
    const EntityPart& part = id.entity.*type.part;
    hash.add(static_cast<std::uint8_t>(part.kind)).add(std::string_view(part.name));
  }
  hash.add(static_cast<std::uint8_t>(id.key));
  return hash.add(std::bit_cast<std::uint64_t>(value)).value();
}

Status apply_quota(const QuotaRecord& record, ImageChange& change) {
  if (!change.set_item(change.subject<QuotasImage>().quotas, record.id, record.value,
                       hash_of_quota))
    return misfit("a removed quota does not exist");
  return {};
}

std::uint64_t hash_of_quotas(const MetadataImage& image) {
  return hash_of_items(*image.quotas(), hash_of_quota);
}

void snapshot_quotas(const MetadataImage& image, SnapshotRecords& out) {
  for (const auto& [id, value] : *image.quotas()) out.add(QuotaRecord{id, value});
}

// --- The command ---

Result<QuotaChange> read_quota_change(const command::v1::QuotaAlteration::Change& from) {
  ASSIGN_OR_RETURN(const QuotaKey key, commands::choice_of(from.key(), QuotaKey::kProducerByteRate,
                                                           QuotaKey::kConnectionCreationRate));
  if (std::isnan(from.value())) return commands::malformed("the value of a quota is not a number");
  return QuotaChange{key, from.has_value() ? std::optional(from.value()) : std::nullopt};
}

Result<QuotaAlteration> read_quota_alteration(const command::v1::QuotaAlteration& from) {
  QuotaAlteration alteration{read_quota_entity(from), {}};
  RETURN_IF_ERROR(commands::read_each(from.changes(), alteration.changes, read_quota_change));
  return alteration;
}

void fill_alter_quotas(const AlterQuotas& from, command::v1::Request& to) {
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

Result<AlterQuotas> read_alter_quotas(const command::v1::Request& request) {
  AlterQuotas command;
  command.validate_only = request.alter_quotas().validate_only();
  RETURN_IF_ERROR(commands::read_each(request.alter_quotas().entities(), command.entities,
                                      read_quota_alteration));
  return command;
}

}  // namespace

constinit const RecordKind<QuotaRecord> QuotaRecord::kKind{
    .field = metadata::v1::Record::kQuota,
    .version = since_version<kQuotasVersion>,
    .encode = fill_quota,
    .decode = read_quota,
    .apply = apply_quota,
    .hash = hash_of_quotas,
    .snapshot = snapshot_quotas,
};

constinit const CommandKind<AlterQuotas> AlterQuotas::kKind{
    .field = command::v1::Request::kAlterQuotas,
    .is_admin_command = true,
    .version = since_version<kQuotasVersion>,
    .encode = fill_alter_quotas,
    .decode = read_alter_quotas,
};

}  // namespace millrace::controller
