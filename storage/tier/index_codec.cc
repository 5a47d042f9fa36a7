#include "storage/tier/index_codec.h"

#include "proto/tier.pb.h"
#include "storage/tier/part_trailer.h"

namespace millrace::storage {

namespace {

namespace tier_pb = tier::v1;

void fill_tier_entry(const TierEntry& from, const TierEntry& parent, tier_pb::Entry& to) {
  to.set_kind(static_cast<std::uint32_t>(from.kind));
  if (from.name != parent.name) to.set_name(from.name);
  to.set_position(from.position);
  to.set_stored_bytes(from.stored_bytes);
  to.set_begin(from.begin.value());
  to.set_end(from.end.value());
  to.set_record_bytes(from.record_bytes);
  to.set_max_timestamp(from.max_timestamp.value());
  to.set_youngest_time(from.youngest_time.value());
  to.set_shared_bytes(from.shared_bytes);
}

Result<TierEntry> read_tier_entry(const tier_pb::Entry& from, const TierEntry& parent) {
  const auto level = static_cast<std::uint32_t>(parent.kind);
  if (from.kind() != level + 1 && (parent.kind != TierPart::kManifest || from.kind() != level + 2))
    return corrupt_part(parent, "an entry has the wrong kind");
  TierEntry entry{static_cast<TierPart>(from.kind()),
                  from.name().empty() ? parent.name : from.name(),
                  from.position(),
                  from.stored_bytes(),
                  Offset(from.begin()),
                  Offset(from.end()),
                  from.record_bytes(),
                  TimestampMs(from.max_timestamp()),
                  TimestampMs(from.youngest_time()),
                  from.shared_bytes()};
  const bool fits = entry.kind == TierPart::kBlock
                        ? entry.name == parent.name && entry.record_bytes <= INT32_MAX
                        : entry.stored_bytes <= kTierIndexBytesMax;
  if (!fits || entry.stored_bytes == 0 || entry.position > UINT32_MAX || entry.begin < Offset(0) ||
      entry.end <= entry.begin || entry.youngest_time < kNoTimestamp ||
      entry.shared_bytes > entry.position)
    return corrupt_part(parent, "an entry has invalid offsets or sizes");
  return entry;
}

/// Blocks also adjoin in their object, so that one request can read several.
bool adjoins(const TierEntry& previous, const TierEntry& next) {
  return next.begin == previous.end && (next.kind != TierPart::kBlock ||
                                        next.position == previous.position + previous.stored_bytes);
}

}  // namespace

BytesChain encode_index(const TierIndex& index, TierEntry& entry) {
  tier_pb::Index message;
  for (const TierEntry& each : index.entries) fill_tier_entry(each, entry, *message.add_entries());
  for (const EpochEntry& each : index.end_state.epochs.entries()) {
    tier_pb::Epoch& epoch = *message.add_epochs();
    epoch.set_epoch(each.epoch.value());
    epoch.set_start_offset(each.start_offset.value());
  }
  message.set_producer_snapshot(std::string(as_text(index.end_state.producer_snapshot.view())));
  for (const ProducerId producer : index.end_state.aborted_producers)
    message.add_aborted_producers(producer.value());
  message.set_copied_at(index.end_state.copied_at.value());
  message.set_compaction_reason_end(index.end_state.compaction.reason_end.value());
  message.set_compaction_purged_end(index.end_state.compaction.purged_end.value());
  return with_trailer(BytesChain(SharedBytes::copy_of(as_bytes(message.SerializeAsString()))),
                      entry);
}

Result<TierIndex> decode_index(const SharedBytes& stored, const TierEntry& entry) {
  ASSIGN_OR_RETURN(const SharedBytes content, without_trailer(stored, entry));
  tier_pb::Index message;
  if (content.size() > kTierIndexBytesMax ||
      !message.ParseFromArray(content.data(), static_cast<int>(content.size())))
    return corrupt_part(entry, "it is not an index");
  TierIndex index;
  for (const tier_pb::Entry& each : message.entries()) {
    ASSIGN_OR_RETURN(TierEntry next, read_tier_entry(each, entry));
    if (!index.entries.empty() && !adjoins(index.entries.back(), next))
      return corrupt_part(entry, "its entries have a gap");
    index.entries.push_back(std::move(next));
  }
  if (index.entries.empty() || index.entries.front().begin > entry.begin ||
      index.entries.back().end != entry.end)
    return corrupt_part(entry, "it has other offsets than expected");
  TierEndState& state = index.end_state;
  for (const tier_pb::Epoch& each : message.epochs())
    state.epochs.assign(LeaderEpoch(each.epoch()), Offset(each.start_offset()));
  state.producer_snapshot = SharedBytes::copy_of(as_bytes(message.producer_snapshot()));
  for (const std::int64_t producer : message.aborted_producers())
    state.aborted_producers.emplace_back(producer);
  state.copied_at = TimestampMs(message.copied_at());
  state.compaction = {Offset(message.compaction_reason_end()),
                      Offset(message.compaction_purged_end())};
  return index;
}

}  // namespace millrace::storage
