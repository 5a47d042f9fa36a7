#pragma once

#include "broker/backup/backup_job.h"
#include "broker/backup/needed_objects.h"

namespace millrace::broker {

/// Deletes the objects that no backup needs. It decides by one committed image, and deletes nothing
/// more once a request has failed.
///
/// An object is deleted if it is below the floor of the oldest backup, and neither that backup nor
/// one with a recent restore needs it. No later commit can name such an object, so a sweep on an
/// outdated image is harmless.
class Sweep final : public BackupJob {
 public:
  explicit Sweep(TierContext& context);

  void start() override;

 private:
  [[nodiscard]] const controller::BackupCatalog& catalog() const { return image_->backups(); }
  [[nodiscard]] bool is_alone_in_store(const JobIo::Listing& backups);
  void delete_expired_backups(const JobIo::Listing& backups);
  void load_next_root();
  void add_root(const controller::MetadataImage& image);
  [[nodiscard]] bool is_swept(const std::string& name) const;
  [[nodiscard]] bool has_later_sweep() const;
  void find_needed_objects();
  void sweep_next_store();
  void sweep_page(JobIo::Listing page, const JobIo::Done& done);
  void load_next_range(const JobIo::Done& done);
  [[nodiscard]] bool is_garbage(const storage::ListedObject& object);
  void finish();
  void delete_objects(std::vector<std::string> names, const JobIo::Done& done);

  const controller::ImagePtr image_ = context_.shard.metadata.shared_image();
  std::vector<controller::Backup> roots_;  // that are not loaded yet
  std::set<std::string> stores_;           // their prefixes, in the order of a listing
  std::set<std::string>::const_iterator listed_store_;
  std::int64_t floor_ = 0;
  NeededObjects needed_;
  std::size_t unreadable_ = 0;  // in the earlier ranges
};

}  // namespace millrace::broker
