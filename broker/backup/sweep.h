#pragma once

#include "broker/backup/backup_job.h"
#include "broker/backup/tier_walk.h"

namespace millrace::broker {

/// Deletes the objects that no backup needs. It decides by one committed image, and deletes nothing
/// more once a request has failed.
///
/// An object is deleted if it is below the floor of the oldest backup, and neither that backup nor
/// one with a recent restore needs it. No later commit can name such an object, so a sweep on an
/// outdated image is harmless.
class Sweep final : public BackupJob {
 public:
  using BackupJob::BackupJob;

  void start() override;

 private:
  [[nodiscard]] const controller::BackupCatalog& catalog() const { return image_->backups(); }
  [[nodiscard]] bool is_alone_in_store(const JobIo::Listing& backups);
  void delete_expired_backups(const JobIo::Listing& backups);
  void load_next_root();
  void add_root(const controller::MetadataImage& image);
  void keep(const std::string& name);
  void find_needed_objects();
  void sweep_next_store();
  [[nodiscard]] bool is_garbage(const std::string& name);
  void delete_objects(std::vector<std::string> names, const JobIo::Done& done);

  const controller::ImagePtr image_ = context_.shard.metadata.shared_image();
  std::vector<controller::Backup> roots_;  // that are not loaded yet
  std::vector<Uuid> stores_;               // that are not swept yet
  std::int64_t floor_ = 0;
  TierWalk walk_{io_};
  const std::shared_ptr<storage::ObjectSet> needed_ = std::make_shared<storage::ObjectSet>();
};

}  // namespace millrace::broker
