#pragma once

#include <memory>
#include <vector>

#include "storage/log_directory.h"
#include "storage/recovery.h"
#include "tests/support/catch.h"
#include "tests/support/file_changes.h"
#include "tests/support/log_driver.h"

namespace millrace::sim {

inline constexpr const char* kCluster = "cluster-1";
inline constexpr NodeId kNode{1};

/// A node's log directory /d with its logs and its writer, from opening until the process ends or
/// the power fails.
class DirectoryLife {
 public:
  /// Creates and formats the directory durably.
  static void form(SimFileSystem& files) {
    REQUIRE_OK(files.create_directory("/d"));
    REQUIRE_OK(files.sync_directory("/"));
    REQUIRE_OK(
        storage::LogDirectory::format(files, "/d", {kCluster, kNode, DirectoryId(Uuid({9}))}));
  }

  DirectoryLife(SimFileSystem& files, std::vector<storage::AssignedPartition> partitions,
                storage::LogConfig config = {})
      : files_(files), config_(config) {
    auto opened = storage::LogDirectory::open(files, "/d", kCluster, kNode);
    REQUIRE_OK(opened);
    directory_ = std::move(*opened);
    REQUIRE_FALSE(directory_->journal_damage().has_value());
    const auto made = directory_->materialise(partitions, 10);
    REQUIRE_OK(made);
    REQUIRE(made->lost.empty());
    std::vector<storage::OpenLog> open;
    for (const auto& partition : partitions) {
      logs_.push_back(recover(partition));
      const storage::Log& log = *logs_.back();
      open.push_back({partition.id, partition.topic, log.directory(), log.acked_end(),
                      log.log_start(), log.checkpointed_high_watermark()});
    }
    auto journal = directory_->create_journal(storage::kJournalBytesMin, open);
    REQUIRE_OK(journal);
    writer_ = std::make_unique<storage::DirectoryWriter>(files, "/d", std::move(*journal));
    for (const auto& each : open) writer_->add_log(each);
  }

  storage::Log& log(std::size_t number = 0) { return *logs_[number]; }
  [[nodiscard]] const std::vector<std::unique_ptr<storage::Log>>& logs() const { return logs_; }
  storage::DirectoryWriter& writer() { return *writer_; }
  storage::LogDirectory& directory() { return *directory_; }

  /// Has the writer execute the logs' operations, and passes its events to the logs.
  void write() {
    for (auto& log : logs_) {
      for (storage::WriteOp& op : log->take_ops()) writer_->submit(std::move(op));
    }
    for (const storage::WriterEvent& event : writer_->take_events()) {
      for (auto& log : logs_) tell(*log, event);
    }
  }
  /// Like write(), and also makes the writes durable.
  void commit() {
    write();
    while (auto round = writer_->start_round()) {
      round->run(storage::run_in_order);
      writer_->finish_round(std::move(round));
      apply_file_changes(*writer_);
      write();
    }
  }
  void checkpoint() {
    commit();
    auto checkpoint = writer_->start_checkpoint();
    if (checkpoint == nullptr) return;  // fenced
    checkpoint->run(storage::run_in_order);
    writer_->finish_checkpoint(std::move(checkpoint));
    apply_file_changes(*writer_);
    write();
  }
  /// Gives a deleted partition a new, empty log in the place of its old one.
  void create_again(const storage::AssignedPartition& partition, std::size_t number = 0) {
    REQUIRE_OK(directory_->create_partitions({partition}));
    logs_[number] = recover(partition);
    writer_->add_log(
        {partition.id, partition.topic, log(number).directory(), Offset(0), Offset(0)});
  }
  void truncate(Offset end, std::size_t number = 0) {
    storage::Log& log = *logs_[number];
    const auto cut = locate_truncation(files_, log.plan_truncate(end, TimestampMs(4'000)));
    REQUIRE_OK(cut);
    REQUIRE(log.truncate(*cut));
    commit();
  }

 private:
  std::unique_ptr<storage::Log> recover(const storage::AssignedPartition& partition) {
    storage::RecoveryInput input;
    input.id = partition.id;
    input.directory = "/d/" + partition.directory_name();
    input.config = config_;
    input.now = TimestampMs(5'000);
    for (const storage::FoundPartition& found : directory_->found()) {
      if (found.id != partition.id) continue;
      input.recovery_point = found.recovery_point;
      input.recorded_end = found.recorded_end;
      input.log_start = found.log_start;
      input.high_watermark = found.high_watermark;
      input.compaction = found.compaction;
    }
    auto state = recover_log(files_, input);
    REQUIRE_OK(state);
    return std::make_unique<storage::Log>(std::move(*state), config_);
  }

  static void tell(storage::Log& log, const storage::WriterEvent& event) {
    if (const auto* written = std::get_if<storage::LogWritten>(&event)) log.on_written(*written);
    if (const auto* durable = std::get_if<storage::LogDurable>(&event)) log.on_durable(*durable);
    if (const auto* cut = std::get_if<storage::LogTruncated>(&event)) log.on_truncated(*cut);
    const auto* saved = std::get_if<storage::SegmentSaved>(&event);
    if (saved != nullptr && saved->log.id == log.id()) log.on_saved(*saved);
    const auto* replaced = std::get_if<storage::SegmentsReplaced>(&event);
    if (replaced != nullptr) log.compactor().on_replaced(*replaced);
  }

  SimFileSystem& files_;
  const storage::LogConfig config_;
  std::unique_ptr<storage::LogDirectory> directory_;
  std::vector<std::unique_ptr<storage::Log>> logs_;
  std::unique_ptr<storage::DirectoryWriter> writer_;
};

}  // namespace millrace::sim
