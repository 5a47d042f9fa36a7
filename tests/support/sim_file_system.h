#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "storage/file_system.h"

namespace millrace::sim {

/// What may go wrong, and how likely. Probabilities are of 1,000.
struct DiskFaults {
  /// At a power cut each unsynced write survives wholly with this chance, is torn with the next
  /// one, and is lost otherwise.
  std::uint32_t unsynced_write_survives = 300;
  std::uint32_t unsynced_write_is_torn = 200;
  /// At a power cut each unsynced change of a directory (name made, moved or removed) happened or
  /// did not, in the order they were made: a prefix survives.
  std::uint32_t unsynced_name_survives = 500;
};

/// Calls that can be made to fail: those that change content or names, and those that sync.
enum class DiskCall { kWrite, kSync };

/// A file system in memory that behaves like a disk with a volatile cache: what was not synced may
/// be lost at a power cut, wholly, partly or not at all; names are not durable before their
/// directory is synced. A seed decides every outcome. One thread.
///
/// Fault model: a write is torn at any byte. Writes of one file are lost independently of each
/// other, as far as no sync lies between them. A truncation is a write. Directory changes of one
/// directory survive as a prefix. Renames move the synced content with the name. A process that
/// ends leaves what it wrote; a sync that fails leaves pages that look clean and were never stored.
/// Handles of before the cut, or of another process, fail.
class SimFileSystem final : public storage::FileSystem {
 public:
  SimFileSystem(std::uint64_t seed, DiskFaults faults);
  ~SimFileSystem() override;

  Result<std::shared_ptr<storage::File>> open(const std::string& path,
                                              storage::OpenMode mode) override;
  Result<bool> exists(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Status create_directory(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove_file(const std::string& path) override;
  Status remove_directory(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Result<storage::Space> space(const std::string& path) override;
  Result<std::unique_ptr<storage::DirectoryLock>> lock(const std::string& path) override;

  /// Everything unsynced is decided; open handles and locks are dead from now on.
  void power_cut();
  /// As when the process is killed: open handles and locks are dead, and the next process finds
  /// what this one wrote, synced or not.
  void end_process();

  /// The call `calls_from_now` (0: the next) that writes or syncs fails with `code`, once; or every
  /// one from then on with `forever`. A failed sync loses what was unsynced, and the next one
  /// succeeds all the same.
  void fail_call(std::uint64_t calls_from_now, ErrorCode code, bool forever = false);
  /// The same for the calls of one kind alone, once.
  void fail_call(DiskCall call, std::uint64_t calls_from_now, ErrorCode code);
  /// The process ends at that call: it and all after it do nothing, until stop_failing(). Unlike a
  /// failed sync this one takes nothing away.
  void stop_at_call(std::uint64_t calls_from_now);
  void stop_failing();
  /// Calls so far that fail_call counts.
  [[nodiscard]] std::uint64_t call_count() const { return calls_; }
  /// Bytes that may be written before kNoSpace; counts growth of files only.
  void set_capacity(std::optional<std::uint64_t> bytes) { capacity_ = bytes; }

  /// Flips one bit of what is durable. False when the file has no such byte.
  bool flip_bit(const std::string& path, std::uint64_t position, unsigned bit);
  /// Replaces bytes that are durable, and with `is_cache_hit` their copy in the page cache. False
  /// when the file has no such bytes.
  bool overwrite(const std::string& path, std::uint64_t position, ByteView bytes,
                 bool is_cache_hit);
  [[nodiscard]] bool is_directory(const std::string& path) const;
  /// Paths of all files, sorted.
  [[nodiscard]] std::vector<std::string> files() const;
  [[nodiscard]] std::uint64_t size_of(const std::string& path) const;

  std::uint64_t bytes_read = 0;
  std::uint64_t syncs = 0;  // of files and directories
  /// What File::start_read asked for: position and bytes.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> started_reads;
  /// The same of File::start_write_back.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> started_write_backs;

  /// When every file was written last, as File::modified_at() says.
  std::optional<TimestampMs> modified_at;

  /// While the disk is full not even written bytes can be written again, as on a file system that
  /// copies on write.
  bool copies_on_write = false;

  /// Without it every read has to wait for the disk.
  bool has_page_cache = true;
  /// Files below this directory are wholly in the page cache, whatever `has_page_cache` says.
  std::optional<std::string> cached_directory;

  /// Switched off to plant bugs: a sync that does nothing.
  bool syncs_work = true;
  bool directory_syncs_work = true;

 private:
  friend class SimFile;
  struct Inode;
  struct Failure {
    std::uint64_t calls_left;
    ErrorCode code;
    bool forever;
    std::optional<DiskCall> only;
  };
  struct NameChange {
    std::string name;               // full path
    std::shared_ptr<Inode> before;  // null: was not there
    bool with_next = false;         // a rename: this one and the next happen together
  };

  Status count_call(DiskCall call, const char* what, const std::string& path);
  static Status check_name(const std::string& path);
  void change_name(const std::string& path, std::shared_ptr<Inode> inode);
  [[nodiscard]] std::shared_ptr<Inode> find(const std::string& path) const;
  [[nodiscard]] Status check_room(std::uint64_t bytes) const;
  Status grow(std::uint64_t bytes);

  Random random_;
  const DiskFaults faults_;
  std::map<std::string, std::shared_ptr<Inode>> names_;            // as processes see them
  std::map<std::string, std::vector<NameChange>> unsynced_names_;  // by directory, oldest first
  std::set<std::string> locks_;
  std::uint64_t life_ = 0;  // counts power cuts: handles of an earlier life are dead
  std::uint64_t calls_ = 0;
  std::uint64_t used_bytes_ = 0;
  std::optional<std::uint64_t> capacity_;
  std::optional<Failure> failure_;
  bool stopped_ = false;  // the process ends in a call
};

}  // namespace millrace::sim
