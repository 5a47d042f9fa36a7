#include "controller/metadata/entries/quotas.h"

#include "controller/metadata/entries/parts.h"
#include "controller/metadata/quota_wire.h"
#include "proto/metadata.pb.h"

namespace millrace::controller::entries {

void fill_quota(const QuotaRecord& from, metadata::v1::Quota& to) {
  fill_quota_entity(from.id.entity, to);
  to.set_key(static_cast<std::uint32_t>(from.id.key));
  if (from.value) to.set_value(*from.value);
}

Result<MetadataRecord> read_quota(const metadata::v1::Quota& from) {
  RETURN_IF_ERROR(check_known(from));
  for (const auto* part : {&from.user(), &from.client_id(), &from.ip()})
    RETURN_IF_ERROR(check_known(*part));
  QuotaRecord record{{read_quota_entity(from)}, std::nullopt};
  ASSIGN_OR_RETURN(record.id.key, choice_of(from.key(), QuotaKey::kProducerByteRate,
                                            QuotaKey::kConnectionCreationRate, "quota key"));
  if (from.has_value()) record.value = from.value();
  const Status checked =
      check_quota_alteration({record.id.entity, {{record.id.key, record.value}}});
  if (!checked) return corrupt("an invalid quota: " + checked.error().message);
  return MetadataRecord(std::move(record));
}

}  // namespace millrace::controller::entries
