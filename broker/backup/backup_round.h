#pragma once

#include <map>
#include <set>

#include "broker/backup/backup_job.h"

namespace millrace::broker {

/// Makes one backup. It waits for the offsets of the groups, then notes the high watermarks and
/// waits for the uploads, and then stores the image. So the backup has every record that was
/// written before one of its offsets was committed.
class BackupRound final : public BackupJob {
 public:
  struct Options {
    Duration wait_max;  // after it, the backup is partial
    bool is_scheduled = false;
    std::vector<TopicId> deleted_topics{};  // if there are any, only they are awaited
  };

  BackupRound(TierContext& context, Options options)
      : BackupJob(context), options_(std::move(options)) {}

  void start() override { on_tick(); }
  void on_tick() override;
  void on_lag(const LagResponse& response) override;
  [[nodiscard]] std::string describe_wait() const override;

 private:
  enum class Phase : std::uint8_t {
    kStore,
    kController,
    kOffsets,
    kHighWatermarks,
    kUploads,
    kImage
  };

  void begin();
  void begin_high_watermarks();
  void request_high_watermarks();
  void request_uploads();
  void check_uploads();
  void store_image();
  void put_image(const BackupImage& backup, BytesChain body);
  void submit(controller::AlterBackups::Action action, const JobIo::Done& done);
  [[nodiscard]] bool has_waited(int percent) const {
    return context_.now() - started_ >= options_.wait_max * percent / 100;
  }
  [[nodiscard]] bool is_awaited(const TopicId& id) const;
  [[nodiscard]] std::size_t missing_offset_lists() const;
  [[nodiscard]] std::vector<std::string> offset_list_names() const;
  [[nodiscard]] std::vector<std::string> gaps() const;

  const Options options_;
  const MonotonicTime started_ = context_.now();
  Phase phase_ = Phase::kStore;
  MonotonicTime next_attempt_;
  bool has_repeated_ = false;
  Uuid store_;
  controller::Backup backup_;
  controller::ImagePtr first_image_;
  std::vector<std::string> offset_lists_;  // from before the high watermarks
  /// An offset beyond every log, which distinguishes the responses from those to earlier
  /// LagRequests.
  Offset nonce_ = kNoOffset;
  std::map<TopicPartitionId, LeaderEpoch> without_high_watermark_;
  std::map<TopicPartitionId, Offset> awaited_ends_;
};

}  // namespace millrace::broker
