#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/copy/copy_transactions.h"
#include "cli/copy/letter_router.h"
#include "cli/records/consumer.h"
#include "cli/records/import_target.h"
#include "cli/records/record_selector.h"

namespace millrace::cli {

/// One run of `topic copy`. It reads its range up to the ends that its consumer was given, or until
/// a future --until, and commits in short intervals.
class TopicCopy {
 public:
  /// A reader of uncommitted records can see the records of one interval twice after a kill.
  static constexpr std::chrono::milliseconds kCommitInterval{200};
  /// So that a slow or throttled target takes a transaction within its timeout.
  static constexpr std::size_t kUncommittedRecordsMax = 5000;
  static constexpr std::size_t kUncommittedBytesMax = 4 << 20;
  /// Further letters that the next run tries again are only counted.
  static constexpr std::int64_t kReportedLettersMax = 10;

  struct Parts {
    RecordSelector selector;
    std::int32_t partition_count = 0;  // of the source
    kafka::Compression compression = kafka::Compression::kNone;
    std::optional<ImportTarget> target{};  // either this and its monitor, or the router
    std::optional<TopicMonitor> target_monitor{};
    std::optional<LetterRouter> router{};
    std::unique_ptr<CopyTransactions> transactions{};  // null in a dry run
    CopyPlan plan{};
    ProgressByPartition progress{};
    ReadLimit limit{};
    std::unique_ptr<Consumer> consumer{};
  };

  /// `context` outlives the copy.
  TopicCopy(Context& context, Parts parts) : context_(context), parts_(std::move(parts)) {}

  /// The outcome counts only what was committed, also after a problem.
  Outcome run();

 private:
  Answer<void> copy_to_end();
  void advance_to(const PartitionOffsets& offsets);
  /// Returns false after an interrupt, and has then sent nothing of the batch.
  Answer<bool> copy_batch(std::vector<Record>& batch);
  Answer<void> copy_record(Record record);
  void keep_letter(const Record& letter, const LetterRouter::Refusal& refusal);
  Answer<void> commit();

  Context& context_;
  Parts parts_;
  std::set<std::int32_t> advanced_;  // the partitions whose progress is not committed
  std::map<std::string, std::int64_t> uncommitted_;  // this and the next one by target
  std::map<std::string, std::int64_t> committed_;
  std::size_t uncommitted_records_ = 0;
  std::size_t uncommitted_bytes_ = 0;
  std::int64_t kept_letters_ = 0;
  std::int64_t blocked_letters_ = 0;  // of those
  bool is_complete_ = false;
};

}  // namespace millrace::cli
