#include "node/disk/watched_file_system.h"

#include "node/writer/sync_meter.h"

namespace millrace::node {
namespace {

using DiskScope = DiskOperations::Scope;

class WatchedFile final : public storage::File {
 public:
  WatchedFile(std::shared_ptr<storage::File> file, DiskOperations& operations)
      : file_(std::move(file)), operations_(operations) {}

  Status write_at(std::uint64_t position, std::span<const ByteView> pieces) override {
    std::uint64_t bytes = 0;
    for (const ByteView piece : pieces) bytes += piece.size();
    unsynced_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    const DiskScope scope(operations_, "write", SyncMeter::allowance_for(bytes));
    return file_->write_at(position, pieces);
  }
  Result<std::size_t> read_at(std::uint64_t position, MutableByteView into) override {
    const DiskScope scope(operations_, "read", SyncMeter::allowance_for(into.size()));
    return file_->read_at(position, into);
  }
  /// A cached read can block, too: the file may have to be opened again.
  Result<std::size_t> read_cached_at(std::uint64_t position, MutableByteView into) override {
    const DiskScope scope(operations_, "read");
    return file_->read_cached_at(position, into);
  }
  Status sync() override {
    const std::uint64_t bytes = unsynced_bytes_.exchange(0, std::memory_order_relaxed);
    const DiskScope scope(operations_, "sync", SyncMeter::allowance_for(bytes));
    return file_->sync();
  }
  Result<std::uint64_t> size() override {
    const DiskScope scope(operations_, "stat");
    return file_->size();
  }
  std::optional<TimestampMs> modified_at() override {
    const DiskScope scope(operations_, "stat");
    return file_->modified_at();
  }
  Status truncate(std::uint64_t size) override {
    const DiskScope scope(operations_, "truncate");
    return file_->truncate(size);
  }
  Status allocate(std::uint64_t position, std::uint64_t count, bool keep_size) override {
    const DiskScope scope(operations_, "allocate");
    return file_->allocate(position, count, keep_size);
  }
  Status keep_open() override {
    const DiskScope scope(operations_, "open");
    return file_->keep_open();
  }
  void start_write_back(std::uint64_t position, std::uint64_t count) override {
    const std::uint64_t unsynced = unsynced_bytes_.load(std::memory_order_relaxed);
    const DiskScope scope(operations_, "write",
                          SyncMeter::allowance_for(std::min(count, unsynced)));
    file_->start_write_back(position, count);
  }
  void start_read(std::uint64_t position, std::uint64_t count) override {
    const DiskScope scope(operations_, "read");
    file_->start_read(position, count);
  }
  void drop_cache(std::uint64_t position, std::uint64_t count) override {
    const DiskScope scope(operations_, "fadvise");
    file_->drop_cache(position, count);
  }

 private:
  const std::shared_ptr<storage::File> file_;
  DiskOperations& operations_;
  std::atomic<std::uint64_t> unsynced_bytes_ = 0;
};

class WatchedFileSystem final : public storage::FileSystem {
 public:
  WatchedFileSystem(std::unique_ptr<storage::FileSystem> files, DiskOperations& operations)
      : files_(std::move(files)), operations_(operations) {}

  Result<std::shared_ptr<storage::File>> open(const std::string& path,
                                              storage::OpenMode mode) override {
    const DiskScope scope(operations_, "open");
    ASSIGN_OR_RETURN(auto file, files_->open(path, mode));
    return std::make_shared<WatchedFile>(std::move(file), operations_);
  }
  Result<bool> exists(const std::string& path) override {
    const DiskScope scope(operations_, "stat");
    return files_->exists(path);
  }
  Result<std::vector<std::string>> list(const std::string& directory) override {
    const DiskScope scope(operations_, "readdir");
    return files_->list(directory);
  }
  Status create_directory(const std::string& path) override {
    const DiskScope scope(operations_, "mkdir");
    return files_->create_directory(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    const DiskScope scope(operations_, "rename");
    return files_->rename(from, to);
  }
  Status remove_file(const std::string& path) override {
    const DiskScope scope(operations_, "unlink");
    return files_->remove_file(path);
  }
  Status remove_directory(const std::string& path) override {
    const DiskScope scope(operations_, "rmdir");
    return files_->remove_directory(path);
  }
  Status sync_directory(const std::string& path) override {
    const DiskScope scope(operations_, "sync");
    return files_->sync_directory(path);
  }
  Result<storage::Space> space(const std::string& path) override {
    const DiskScope scope(operations_, "statfs");
    return files_->space(path);
  }
  Result<std::unique_ptr<storage::DirectoryLock>> lock(const std::string& path) override {
    const DiskScope scope(operations_, "flock");
    return files_->lock(path);
  }

 private:
  const std::unique_ptr<storage::FileSystem> files_;
  DiskOperations& operations_;
};

}  // namespace

std::unique_ptr<storage::FileSystem> watch_file_system(std::unique_ptr<storage::FileSystem> files,
                                                       DiskOperations& operations) {
  return std::make_unique<WatchedFileSystem>(std::move(files), operations);
}

}  // namespace millrace::node
