#pragma once

#include <list>
#include <set>

#include "broker/backup/backup_round.h"
#include "broker/backup/messages.h"

namespace millrace::broker {

/// Further deletions wait, and then share one backup.
inline constexpr std::size_t kDeletionBackupsMax = 4;

/// The backups that precede the deletion of topics. They take as long as their uploads make
/// progress. The DeleteTopics handler usually deletes the topics afterwards; this object does if
/// the client has stopped waiting. Owned by the BackupHost.
class DeletionBackups {
 public:
  /// `context` outlives this object.
  explicit DeletionBackups(TierContext& context) : context_(context) {}

  void add(const BackupBeforeDeletion& request);
  void take_over(const DeleteAfterBackup& request);
  void on_lag(const LagResponse& response);
  void on_tick();

 private:
  struct Batch {
    std::set<TopicId> topics;
    std::vector<ReplyAddress> reply_to;
    std::set<TopicId> to_delete;
    std::unique_ptr<BackupRound> round;  // null while the batch waits, and then it is the last
  };

  void finish(const Batch& batch, const Status& outcome);
  void delete_topics(const std::set<TopicId>& topics);

  TierContext& context_;
  CallbackScope scope_;
  std::list<Batch> batches_;
};

}  // namespace millrace::broker
