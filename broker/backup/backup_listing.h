#pragma once

#include "broker/backup/backup_job.h"

namespace millrace::broker {

struct ListedBackup {
  storage::BackupName name;
  std::uint64_t bytes = 0;
  std::optional<std::uint32_t> topics_checksum{};  // known for the backups of this cluster
  std::vector<std::string> deleted_topics{};       // and so are these
};

/// Returns the backups from the oldest to the newest: those in the metadata if `store` is empty,
/// and otherwise those in the bucket.
void list_backups(JobIo& io, const std::string& store,
                  const JobIo::DoneWith<std::vector<ListedBackup>>& done);

/// Lists the backups of one store, or the newest backup of each store if `store` is not set.
class BackupListing final : public BackupJob {
 public:
  BackupListing(TierContext& context, std::optional<std::string> store)
      : BackupJob(context), store_(std::move(store)) {}

  void start() override;

 private:
  void name_deleted_topics(const std::vector<ListedBackup>& backups);
  void list_stores(const JobIo::Listing& objects);

  const std::optional<std::string> store_;
};

}  // namespace millrace::broker
