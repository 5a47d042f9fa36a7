#include "controller/metadata/entries/tiers.h"

#include "controller/metadata/entries/parts.h"
#include "proto/metadata.pb.h"

namespace millrace::controller::entries {

void fill_tier_state(const TierState& from, metadata::v1::TierState& to) {
  to.set_version(from.version.value());
  to.set_start(from.start.value());
  to.set_lowest_fetch_offset(from.lowest_fetch_offset.value());
  to.set_end(from.end.value());
  to.set_last_epoch(from.last_epoch.value());
  to.set_manifest(from.manifest);
  to.set_manifest_bytes(from.manifest_bytes);
  to.set_is_trimmed(from.is_trimmed);
}

TierState read_tier_state(const metadata::v1::TierState& from) {
  return {Offset(from.version()),
          Offset(from.start()),
          Offset(from.lowest_fetch_offset()),
          Offset(from.end()),
          LeaderEpoch(from.last_epoch()),
          from.manifest(),
          from.manifest_bytes(),
          from.is_trimmed()};
}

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
