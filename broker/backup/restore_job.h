#pragma once

#include <deque>

#include "broker/backup/backup_check.h"
#include "broker/backup/backup_listing.h"
#include "proto/kafka/codec/backup_action.h"

namespace millrace::broker {

/// Chooses a backup and checks its objects. Unless the request only verifies, it then restores a
/// topic or a cluster, and waits until clients can use the topics.
class RestoreJob final : public BackupJob {
 public:
  RestoreJob(TierContext& context, kafka::ManageBackupsRequest request, Call call)
      : BackupJob(context),
        request_(std::move(request)),
        call_(std::move(call)),
        action_(static_cast<kafka::BackupAction>(request_.action)) {}

  void start() override;
  void on_tick() override;
  void on_lag(const LagResponse& response) override;
  [[nodiscard]] std::string describe_wait() const override;

 private:
  void try_next_backup();
  [[nodiscard]] bool has_wanted_topic(const controller::MetadataImage& image) const;
  [[nodiscard]] std::string why_no_backup() const;
  Status accept(const BackupImage& backup);
  Status choose_topics();
  [[nodiscard]] const controller::Topic* replaced_topic(const controller::Topic& source) const;
  [[nodiscard]] Status authorize() const;
  void check_replaced_topics(bool are_backed_up);
  [[nodiscard]] Status check_other_store() const;
  [[nodiscard]] const controller::Restore* kept_restore(const std::string& topic) const;
  [[nodiscard]] bool is_repeated_restore(const std::string& topic) const;
  void check_not_adopted();
  void claim_store();
  void check_objects();
  void on_checked();
  [[nodiscard]] controller::RestoreTopics restore_command() const;
  void back_up_replaced_topics();
  void on_last_backup(BackupJob& backup);
  void restore_settings();
  void restore_topics();
  void submit_commands(const JobIo::Done& done);
  void on_item(const controller::Command& command, const controller::ItemResult& item);

  const kafka::ManageBackupsRequest request_;
  const Call call_;
  const kafka::BackupAction action_;
  std::vector<ListedBackup> candidates_;  // the newest last
  BackupImage backup_;
  std::vector<const controller::Topic*> topics_;  // of its image, in the order of the response
  std::unique_ptr<BackupCheck> check_;
  std::vector<const controller::Topic*> restored_topics_;
  std::unique_ptr<BackupJob> last_backup_;  // of the topics that they replace
  std::set<TopicId> backed_up_;             // by that one
  std::deque<controller::Command> commands_;
  bool awaits_topics_ = false;
};

}  // namespace millrace::broker
