#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "node/partitions/partition_store.h"
#include "node/partitions/space_notice.h"
#include "node/writer/writer_thread.h"

namespace millrace::node {

/// One log directory at work: its writer thread, and its PartitionStore on a thread of its own.
///
/// Owner: the assembly. Any thread may call it.
class DirectoryHost {
 public:
  /// Runs on the writer thread.
  using Created = absl::AnyInvocable<void(NewLogs) &&>;

  /// Told on the writer thread that the disk is full, or that it can be written again.
  using OnSpace = absl::AnyInvocable<void(bool is_full) const>;

  DirectoryHost(std::unique_ptr<PartitionStore> store,
                std::unique_ptr<storage::DirectoryWriter> writer, IoPool& pool,
                WriterThread::Deliver deliver, OnSpace on_space);
  ~DirectoryHost() { store_thread_.stop(); }
  DirectoryHost(const DirectoryHost&) = delete;
  DirectoryHost& operator=(const DirectoryHost&) = delete;

  void start() { thread_.start(); }
  void write(std::vector<storage::WriteOp> ops) { thread_.submit(std::move(ops)); }
  /// The shard has destroyed this log and writes nothing more to it.
  void release_partition(const TopicPartitionId& id);
  /// See PartitionStore::allow_rebuild.
  void allow_rebuild();
  /// See PartitionStore::create_new. One call at a time.
  void create(controller::ImagePtr image, controller::ImagePtr published, Offset from,
              Created done);

  /// Commits everything, writes the last checkpoint, notes the clean end. Blocks. Errors: why the
  /// end is not clean.
  Status finish();

  void set_capacity(std::uint64_t bytes_per_second) { thread_.set_capacity(bytes_per_second); }
  [[nodiscard]] storage::WriterCounters counters() const { return thread_.counters(); }
  [[nodiscard]] std::chrono::microseconds sync_time() const { return thread_.sync_time(); }
  [[nodiscard]] Duration slowest_round_time() const { return thread_.slowest_round_time(); }
  [[nodiscard]] Duration gather_interval() const { return thread_.gather_interval(); }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  struct Creation {
    controller::ImagePtr image;
    controller::ImagePtr published;
    Offset from;
    Created done;
  };

  void pass_on(std::vector<storage::WriterEvent> events);
  void tell(SpaceNotice::News news) const;
  void on_removed(std::vector<TopicPartitionId> ids);
  void try_create(Creation creation);
  void wait_for_store();

  const std::unique_ptr<PartitionStore> store_;  // on the store's thread
  const std::string path_;
  std::optional<Creation> waiting_creation_;  // on the store's thread: until a name is free
  SpaceNotice space_;                         // on the writer thread
  WriterThread::Deliver deliver_;             // on the writer thread
  const OnSpace on_space_;                    // on the writer thread
  std::atomic<bool> is_fenced_ = false;
  std::atomic<bool> is_finishing_ = false;
  IoPool store_thread_{"partitions", 1};
  WriterThread thread_;
};

}  // namespace millrace::node
