#pragma once

#include <map>
#include <set>

#include "broker/backup/backup_job.h"

namespace millrace::broker {

/// Options::wait_max before a deletion.
inline constexpr Duration kDeletionStallMax = std::chrono::seconds(20);

/// Makes one backup. It waits for the offsets of the groups, then notes the high watermarks and
/// waits for the uploads, and then stores the image. So the backup has every record that was
/// written before one of its offsets was committed.
///
/// The backup before a deletion keeps the topics' leaders from accepting records, and repeats the
/// last two steps until the high watermarks stay the same.
class BackupRound final : public BackupJob {
 public:
  struct Options {
    /// After this time the backup is partial. Before a deletion, it counts from the last progress.
    Duration wait_max;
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
  void check_store(bool is_last_attempt);
  void keep_topics_closed();
  [[nodiscard]] Offset uploaded_end(const TopicPartitionId& id) const;
  void check_uploads();
  void check_last_uploads();
  void store_image();
  void put_image(const BackupImage& backup, BytesChain body);
  void submit(controller::AlterBackups::Action action, const JobIo::Done& done);
  [[nodiscard]] bool has_waited(int percent) const {
    return context_.now() - waiting_since_ >= options_.wait_max * percent / 100;
  }
  [[nodiscard]] bool is_awaited(const TopicId& id) const;
  [[nodiscard]] std::size_t missing_offset_lists() const;
  [[nodiscard]] std::vector<std::string> offset_list_names() const;
  [[nodiscard]] std::vector<std::string> gaps() const;

  const Options options_;
  MonotonicTime waiting_since_ = context_.now();
  Phase phase_ = Phase::kStore;
  MonotonicTime next_attempt_;
  bool has_seen_store_ = false;
  Uuid store_;
  controller::Backup backup_;
  controller::ImagePtr first_image_;
  std::vector<std::string> offset_lists_;  // from before the high watermarks
  /// An offset beyond every log, which distinguishes the responses from those to earlier
  /// LagRequests.
  Offset nonce_ = kNoOffset;
  std::map<TopicPartitionId, LeaderEpoch> without_high_watermark_;
  std::map<TopicPartitionId, Offset> awaited_ends_;
  // Before a deletion:
  std::optional<MonotonicTime> next_closing_;  // of the topics, by another request for uploads
  std::int64_t missing_offsets_ = 0;
  std::optional<std::map<TopicPartitionId, Offset>> previous_ends_;
  int repeats_ = 0;
  int failed_commands_ = 0;  // in a row
  JobIo::Done retry_;
};

}  // namespace millrace::broker
