#include "controller/metadata/subjects/tiers.h"

#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

// --- The store ---

void fill_tier_store(const TierStoreRecord& from, metadata::v1::Record& entry) {
  entry.mutable_tier_store()->set_id(entries::bytes_of(from.id));
}

Result<TierStoreRecord> read_tier_store(const metadata::v1::Record& entry) {
  RETURN_IF_ERROR(entries::check_known(entry.tier_store()));
  ASSIGN_OR_RETURN(const Uuid id, entries::uuid_of(entry.tier_store().id()));
  return TierStoreRecord{id};
}

std::uint64_t hash_of_store_id(const Uuid& store) {
  return store.is_zero() ? 0 : ItemHash(ItemKind::kTierStore).add(store).value();
}

Status apply_tier_store(const TierStoreRecord& record, ImageChange& change) {
  Uuid& store = change.subject<TiersImage>().store;
  if (store.is_zero() == record.id.is_zero()) return misfit("a second or empty store id");
  change.replace_hash(hash_of_store_id(store), hash_of_store_id(record.id));
  store = record.id;
  return {};
}

std::uint64_t hash_of_tier_store(const MetadataImage& image) {
  return hash_of_store_id(image.tier_store());
}

void snapshot_tier_store(const MetadataImage& image, SnapshotRecords& out) {
  if (!image.tier_store().is_zero()) out.add(TierStoreRecord{image.tier_store()});
}

// --- The tiers of partitions ---

void fill_tier_state(const TierState& from, metadata::v1::TierState& to) {
  to.set_version(from.version.value());
  to.set_start(from.start.value());
  to.set_lowest_fetch_offset(from.lowest_fetch_offset.value());
  to.set_end(from.end.value());
  to.set_last_epoch(from.last_epoch.value());
  to.set_manifest(from.manifest);
  to.set_manifest_bytes(from.manifest_bytes);
  to.set_is_trimmed(from.is_trimmed);
  to.set_manifest_position(from.manifest_position);
  to.set_record_bytes(from.record_bytes);
  if (from.youngest_time != kNoTimestamp) to.set_youngest_time(from.youngest_time.value());
  if (!from.tail) return;
  auto& tail = *to.mutable_tail();
  tail.set_end(from.tail->end.value());
  tail.set_last_epoch(from.tail->last_epoch.value());
  tail.set_manifest(from.tail->manifest);
  tail.set_manifest_bytes(from.tail->manifest_bytes);
}

TierState read_tier_state(const metadata::v1::TierState& from) {
  TierState state{Offset(from.version()),
                  Offset(from.start()),
                  Offset(from.lowest_fetch_offset()),
                  Offset(from.end()),
                  LeaderEpoch(from.last_epoch()),
                  from.manifest(),
                  from.manifest_bytes(),
                  from.is_trimmed(),
                  from.manifest_position(),
                  from.record_bytes()};
  if (from.has_youngest_time()) state.youngest_time = TimestampMs(from.youngest_time());
  if (const auto& tail = from.tail(); from.has_tail())
    state.tail = {Offset(tail.end()), LeaderEpoch(tail.last_epoch()), tail.manifest(),
                  tail.manifest_bytes()};
  return state;
}

std::int16_t version_of_tier(const TierRecord& record) {
  return record.state ? record.state->required_version() : kTierVersion;
}

void fill_tier(const TierRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_tier();
  to.set_topic_id(entries::bytes_of(from.id.topic_id));
  to.set_partition(from.id.partition.value());
  if (from.state) fill_tier_state(*from.state, *to.mutable_state());
}

Result<TierRecord> read_tier(const metadata::v1::Record& entry) {
  const auto& from = entry.tier();
  RETURN_IF_ERROR(entries::check_known(from));
  RETURN_IF_ERROR(entries::check_known(from.state()));
  RETURN_IF_ERROR(entries::check_known(from.state().tail()));
  ASSIGN_OR_RETURN(const Uuid topic, entries::uuid_of(from.topic_id()));
  TierRecord record{{TopicId(topic), PartitionIndex(from.partition())}, std::nullopt};
  if (from.has_state()) record.state = read_tier_state(from.state());
  if (record.state && !record.state->is_valid()) return entries::corrupt("an invalid tier");
  return record;
}

std::uint64_t hash_of_tier(const TopicPartitionId& id, const TierState& state) {
  ItemHash hash(ItemKind::kTier);
  hash.add(id.topic_id.uuid()).add(id.partition.value());
  for (const Offset offset : {state.version, state.start, state.lowest_fetch_offset, state.end})
    hash.add(offset.value());
  if (state.required_version() >= kSharedTierVersion)
    hash.add(state.manifest_position).add(state.record_bytes).add(state.youngest_time.value());
  if (const auto& tail = state.tail)
    hash.add(tail->end.value())
        .add(tail->last_epoch.value())
        .add(tail->manifest)
        .add(tail->manifest_bytes);
  return hash.add(state.last_epoch.value())
      .add(state.manifest)
      .add(state.manifest_bytes)
      .add(static_cast<std::uint8_t>(state.is_trimmed))
      .value();
}

void set_tier(const TierRecord& record, ImageChange& change) {
  change.set_item(change.subject<TiersImage>().states, record.id, record.state, hash_of_tier);
}

Status apply_tier(const TierRecord& record, ImageChange& change) {
  const Topic* const topic = change.topic(record.id.topic_id);
  if (topic == nullptr ||
      static_cast<std::size_t>(record.id.partition.value()) >= topic->partitions.size())
    return misfit("the tier of an unknown partition");
  set_tier(record, change);
  return {};
}

std::uint64_t hash_of_tiers(const MetadataImage& image) {
  return hash_of_items(image.tiers(), hash_of_tier);
}

void snapshot_tiers(const MetadataImage& image, SnapshotRecords& out) {
  for (const auto& [id, state] : image.tiers()) out.add(TierRecord{id, state});
}

// --- Commands ---

std::int16_t version_of_commit_tiers(const CommitTiers& command) {
  std::int16_t version = kTierVersion;
  for (const TierCommit& commit : command.commits)
    version = std::max(version, version_of_tier(commit.record));
  return version;
}

void fill_commit_tiers(const CommitTiers& from, command::v1::Request& to) {
  auto& body = *to.mutable_commit_tiers();
  body.set_broker(from.broker.value());
  body.set_store(commands::bytes_of(from.store));
  for (const TierCommit& commit : from.commits) {
    auto& added = *body.add_commits();
    added.set_topic_id(commands::bytes_of(commit.record.id.topic_id));
    added.set_partition(commit.record.id.partition.value());
    if (commit.record.state) fill_tier_state(*commit.record.state, *added.mutable_state());
    added.set_leader_epoch(commit.leader_epoch.value());
    added.set_replaced_version(commit.replaced_version.value());
    added.set_oldest_round(commit.oldest_round);
  }
}

Result<CommitTiers> read_commit_tiers(const command::v1::Request& request) {
  const auto& from = request.commit_tiers();
  ASSIGN_OR_RETURN(const Uuid store, commands::uuid_of(from.store()));
  CommitTiers command{NodeId(from.broker()), store, {}};
  for (const command::v1::TierCommit& each : from.commits()) {
    ASSIGN_OR_RETURN(const Uuid topic, commands::uuid_of(each.topic_id()));
    TierRecord record{{TopicId(topic), PartitionIndex(each.partition())}, std::nullopt};
    if (each.has_state()) record.state = read_tier_state(each.state());
    command.commits.push_back({std::move(record), LeaderEpoch(each.leader_epoch()),
                               Offset(each.replaced_version()), each.oldest_round()});
  }
  return command;
}

}  // namespace

constinit const RecordKind<TierStoreRecord> TierStoreRecord::kKind{
    .field = metadata::v1::Record::kTierStore,
    .version = since_version<kTierVersion>,
    .encode = fill_tier_store,
    .decode = read_tier_store,
    .apply = apply_tier_store,
    .hash = hash_of_tier_store,
    .snapshot = snapshot_tier_store,
};

constinit const RecordKind<TierRecord> TierRecord::kKind{
    .field = metadata::v1::Record::kTier,
    .version = version_of_tier,
    .encode = fill_tier,
    .decode = read_tier,
    .apply = apply_tier,
    .hash = hash_of_tiers,
    .snapshot = snapshot_tiers,
};

constinit const CommandKind<CommitTiers> CommitTiers::kKind{
    .field = command::v1::Request::kCommitTiers,
    .is_admin_command = false,
    .version = version_of_commit_tiers,
    .encode = fill_commit_tiers,
    .decode = read_commit_tiers,
};

void remove_tiers_of(const Topic& topic, ImageChange& change) {
  for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index)
    set_tier({{topic.id, PartitionIndex(index)}, std::nullopt}, change);
}

void snapshot_tiers_of(const MetadataImage& image, const Topic& topic, SnapshotRecords& out) {
  for (auto tier = image.tiers().lower_bound({topic.id, PartitionIndex(0)});
       tier != image.tiers().end() && tier->first.topic_id == topic.id; ++tier)
    out.add(TierRecord{tier->first, tier->second});
}

}  // namespace millrace::controller
