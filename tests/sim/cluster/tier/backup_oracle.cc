#include "tests/sim/cluster/tier/backup_oracle.h"

#include <fmt/format.h>

#include "broker/backup/restore_commands.h"
#include "tests/sim/cluster/tier/bucket_parts.h"

namespace millrace::sim {

void BackupOracle::on_image(const controller::MetadataImage& image) {
  const controller::BackupCatalog& catalog = image.backups();
  std::erase_if(backups_, [&](const auto& each) { return !catalog.all().contains(each.first); });
  for (const auto& [number, backup] : catalog.all()) {
    KnownBackup& known = backups_.try_emplace(number, KnownBackup{acknowledged_}).first->second;
    if (backup.is_stored() && known.objects.empty()) check_stored(backup, known);
  }
}

void BackupOracle::check_stored(const controller::Backup& backup, KnownBackup& known) {
  const auto& objects = cluster_.bucket().store.objects;
  if (!objects.contains(backup.name))
    return cluster_.violate("B1: the bucket lacks " + backup.name);
  const broker::BackupImage stored =
      broker::BackupImage::decode(objects.at(backup.name), backup.name).value();
  const controller::MetadataImage& image = *stored.image;
  cluster_.say(fmt::format("backup {} {}", backup.name, fmt::join(stored.gaps, "; ")));
  known.objects.insert(backup.name);
  for (const auto& [id, tier] : image.tiers()) {
    for (const controller::TierState& state :
         {tier, tier.tail ? tier.with_tail() : controller::TierState()}) {
      if (state.is_empty()) continue;
      visit_parts(
          cluster_, broker::manifest_entry(state), state.start, storage::TierPart::kFooter,
          [&](const auto& entry, const auto& /*stored*/) { known.objects.insert(entry.name); });
    }
  }
  for (const auto& [partition, list] : image.backups().offset_lists())
    known.objects.insert(list.name);
  for (const auto& [id, end] : known.acknowledged) {
    if (!backup.is_complete || image.topic(id.topic_id) == nullptr) continue;
    if (image.tier(id) == nullptr ||
        image.tier(id)->end <
            std::max(end, saved_offset(broker::offset_lists_of(image), id.topic_id)))
      cluster_.violate("B2: a record from before its begin or its offsets is missing in " +
                       backup.name);
  }
}

Offset BackupOracle::saved_offset(const std::vector<controller::OffsetList>& lists,
                                  const TopicId& topic) const {
  const auto& objects = cluster_.bucket().store.objects;
  for (const controller::OffsetList& list : lists) {
    if (!objects.contains(list.name)) cluster_.violate("B1: the bucket lacks " + list.name);
    const auto groups = storage::decode_offset_list(objects.at(list.name), list.name).value();
    for (const storage::SavedGroup& group : groups) {
      for (const storage::SavedOffset& saved : group.offsets) {
        if (saved.id.topic_id == topic) return saved.offset;
      }
    }
  }
  return kNoOffset;
}

bool BackupOracle::is_needed(const std::string& name) const {
  return claimed_.contains(name) || std::ranges::any_of(backups_, [&](const auto& each) {
           return each.second.objects.contains(name);
         });
}

/// The next backup shows whether the current tiers have lost an object.
void BackupOracle::on_delete(const std::string& name) {
  ++deleted_objects_;
  if (is_needed(name)) cluster_.violate("B1: a sweep deletes " + name + ", which a backup needs");
}

void BackupOracle::forget_acknowledged() {
  acknowledged_.clear();
  for (auto& [number, known] : backups_) known.acknowledged.clear();
}

void BackupOracle::claim() {
  const Uuid& store = cluster_.image().tier_store();
  const controller::BackupCatalog& catalog = cluster_.image().backups();
  for (const auto& [number, backup] : catalog.all()) {
    if (catalog.can_restore(backup) && backup.name.starts_with(store.to_string()))
      claimed_ = backups_.at(number).objects;
  }
  if (!claimed_.empty()) cluster_.bucket().store.objects[storage::claim_name(store)];
}

std::string BackupOracle::find_orphan(std::int64_t round) const {
  for (const auto& [name, body] : cluster_.bucket().store.objects) {
    const auto parsed = storage::parse_object_name(name);
    const bool is_shared = name.find("/shared/") != std::string::npos;
    if (parsed && parsed->round < round && (is_shared || !is_needed(name))) return name;
  }
  return "";
}

}  // namespace millrace::sim
