#include "controller/metadata/backup.h"

#include "controller/metadata/item_hash.h"

namespace millrace::controller {

namespace {

template <class Key, class Item>
std::uint64_t replace_catalog_item(SharedMap<Key, Item>& items, const Key& key, const Item& item,
                                   bool is_removed) {
  const std::uint64_t before = items.contains(key) ? hash_of(BackupRecord{items.at(key)}) : 0;
  items.erase(key);
  if (!is_removed) items.insert({key, item});
  return (is_removed ? 0 : hash_of(BackupRecord{item})) - before;
}

std::uint64_t hash_of_status(const BackupStatus& status) {
  return status == BackupStatus() ? 0 : hash_of(BackupRecord{status});
}

}  // namespace

bool BackupCatalog::is_foreign(Offset number, std::uint64_t ticket) const {
  return number >= status_.kept_from &&
         (!backups_.contains(number) || backups_.at(number).ticket != ticket);
}

const Backup* BackupCatalog::find_by_ticket(std::uint64_t ticket) const {
  for (const auto& [number, backup] : backups_) {
    if (backup.ticket == ticket) return &backup;
  }
  return nullptr;
}

const Restore* BackupCatalog::restore_of(const TopicId& topic) const {
  const auto found = restored_topics_.find(topic);
  return found == restored_topics_.end() ? nullptr : &restores_.at(found->second);
}

bool BackupCatalog::is_restoring(const TopicId& topic) const {
  const Restore* const restore = restore_of(topic);
  return restore != nullptr && !restore->is_imported();
}

std::uint64_t BackupCatalog::apply(const BackupRecord& record) {
  if (const auto* const status = std::get_if<BackupStatus>(&record.item))
    return hash_of_status(*status) - hash_of_status(std::exchange(status_, *status));
  if (const auto* const backup = std::get_if<Backup>(&record.item))
    return replace_catalog_item(backups_, backup->number, *backup, record.is_removed);
  if (const auto* const list = std::get_if<OffsetList>(&record.item))
    return replace_catalog_item(offset_lists_, list->partition, *list, record.is_removed);
  const auto& restore = std::get<Restore>(record.item);
  if (restores_.contains(restore.number)) {
    for (const auto& [source, topic] : restores_.at(restore.number).topics)
      restored_topics_.erase(topic);
  }
  if (!record.is_removed) {
    for (const auto& [source, topic] : restore.topics)
      restored_topics_.insert({topic, restore.number});
  }
  return replace_catalog_item(restores_, restore.number, restore, record.is_removed);
}

std::vector<BackupRecord> BackupCatalog::records() const {
  std::vector<BackupRecord> records;
  if (status_ != BackupStatus()) records.push_back({status_});
  for (const auto& [number, backup] : backups_) records.push_back({backup});
  for (const auto& [partition, list] : offset_lists_) records.push_back({list});
  for (const auto& [number, restore] : restores_) records.push_back({restore});
  return records;
}

}  // namespace millrace::controller
