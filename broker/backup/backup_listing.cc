#include "broker/backup/backup_listing.h"

namespace millrace::broker {

void list_backups(JobIo& io, const std::string& store,
                  const JobIo::DoneWith<std::vector<ListedBackup>>& done) {
  const auto finish = [done](std::vector<ListedBackup> backups) {
    // Metadata offsets may fall when a quorum is recovered.
    std::ranges::sort(backups, {}, [](const auto& each) {
      return std::pair(each.name.time, each.name.image_end);
    });
    done(backups);
  };
  if (store.empty()) {
    std::vector<ListedBackup> backups;
    const controller::BackupCatalog& catalog = io.context().image().backups();
    for (const auto& [number, backup] : catalog.all()) {
      const auto name = storage::BackupName::parse(backup.name);
      if (name && catalog.can_restore(backup))
        backups.push_back({*name, backup.bytes, backup.topics_checksum, backup.deleted_topics});
    }
    std::ranges::sort(backups, {}, [](const auto& each) { return each.name.image_end; });
    return done(backups);
  }
  const auto id = Uuid::parse(store);
  if (!id) return io.finish(fail(id.error()));
  io.list_all(storage::backups_prefix(*id), [finish](const JobIo::Listing& objects) {
    std::vector<ListedBackup> backups;
    for (const storage::ListedObject& object : objects) {
      if (const auto name = storage::BackupName::parse(object.name))
        backups.push_back({*name, object.bytes});
    }
    finish(std::move(backups));
  });
}

void BackupListing::start() {
  if (!store_)
    return io_.list_all(std::string(storage::kStoresPrefix),
                        [this](const auto& objects) { list_stores(objects); });
  list_backups(io_, *store_, [this](const std::vector<ListedBackup>& backups) {
    for (const ListedBackup& backup : backups)
      response_.backups.push_back(describe_backup(backup.name, backup.deleted_topics));
    store_->empty() ? io_.finish() : name_deleted_topics(backups);
  });
}

/// Only the objects of another cluster's backups have the names. They may be large, so only the
/// newest are read.
void BackupListing::name_deleted_topics(const std::vector<ListedBackup>& backups) {
  constexpr std::uint64_t kReadBytesMax = 16 << 20;
  constexpr std::size_t kReadsMax = 200;
  std::vector<std::size_t> rows;
  std::uint64_t bytes = 0;
  for (std::size_t row = backups.size();
       row-- > 0 && bytes < kReadBytesMax && rows.size() < kReadsMax;) {
    if (backups[row].name.kind != storage::BackupKind::kDeletion) continue;
    rows.push_back(row);
    bytes += backups[row].bytes;
  }
  const auto step = [this, backups, rows](std::size_t i, const JobIo::Done& next) {
    const std::string name = backups[rows[i]].name.to_string();
    io_.read(
        {.name = name,
         .bytes = std::min<std::uint64_t>(backups[rows[i]].bytes, storage::kBackupObjectBytesMax)},
        [name](const SharedBytes& body) { return BackupImage::decode(body, name); },
        [this, row = rows[i], next](const Result<BackupImage>& backup) {
          if (backup) response_.backups[row].deleted_topics = backup->deleted_topic_names();
          next();
        });
  };
  io_.for_each(rows.size(), step, [this] { io_.finish(); });
}

void BackupListing::list_stores(const JobIo::Listing& objects) {
  std::vector<std::string> stores;
  for (const storage::ListedObject& object : objects) {
    std::string store = object.name.substr(object.name.rfind('/') + 1);
    if (Uuid::parse(store)) stores.push_back(std::move(store));
  }
  const auto step = [this, stores](std::size_t i, const JobIo::Done& next) {
    list_backups(io_, stores[i], [this, next](const std::vector<ListedBackup>& backups) {
      // The one that a restore of the cluster would use.
      const auto newest = std::find_if(backups.rbegin(), backups.rend(), [](const auto& each) {
        return each.name.kind != storage::BackupKind::kDeletion;
      });
      if (newest != backups.rend()) response_.backups.push_back(describe_backup(newest->name, {}));
      next();
    });
  };
  io_.for_each(stores.size(), step, [this] {
    std::ranges::sort(response_.backups, {}, [](const auto& each) { return each.time_ms; });
    io_.finish();
  });
}

}  // namespace millrace::broker
