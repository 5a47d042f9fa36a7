#include "controller/metadata/entries/tiers.h"

#include "controller/metadata/entries/parts.h"
#include "controller/metadata/tier_wire.h"
#include "proto/metadata.pb.h"

namespace millrace::controller::entries {

void fill_tier(const TierRecord& from, metadata::v1::Tier& to) {
  to.set_topic_id(bytes_of(from.id.topic_id));
  to.set_partition(from.id.partition.value());
  if (from.state) fill_tier_state(*from.state, *to.mutable_state());
}

Result<MetadataRecord> read_tier(const metadata::v1::Tier& from) {
  RETURN_IF_ERROR(check_known(from));
  RETURN_IF_ERROR(check_known(from.state()));
  ASSIGN_OR_RETURN(const Uuid topic, uuid_of(from.topic_id()));
  TierRecord record{{TopicId(topic), PartitionIndex(from.partition())}, std::nullopt};
  if (from.has_state()) record.state = read_tier_state(from.state());
  if (record.state && !record.state->is_valid()) return corrupt("an invalid tier");
  return MetadataRecord(std::move(record));
}

Result<MetadataRecord> read_tier_store(const metadata::v1::TierStore& from) {
  RETURN_IF_ERROR(check_known(from));
  ASSIGN_OR_RETURN(const Uuid id, uuid_of(from.id()));
  return MetadataRecord(TierStoreRecord{id});
}

}  // namespace millrace::controller::entries
