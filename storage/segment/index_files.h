#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage/file_system.h"
#include "storage/segment/read_plan.h"

namespace millrace::storage {

/// A `.index`, `.timeindex` or `.sum` file, for reading some of its entries. All calls block.
class EntryFile {
 public:
  /// A missing file has no entries.
  static Result<EntryFile> open(FileSystem& files, const std::string& path,
                                std::size_t entry_bytes);

  [[nodiscard]] bool exists() const { return file_ != nullptr; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t count() const { return bytes_ / entry_bytes_; }
  [[nodiscard]] bool ends_inside_entry() const { return bytes_ % entry_bytes_ != 0; }
  /// Returns those of the entries [first, end) that exist.
  [[nodiscard]] Result<std::vector<std::uint8_t>> read(std::size_t first, std::size_t end) const;
  [[nodiscard]] Result<std::vector<std::uint8_t>> read_last(std::size_t entries) const {
    return read(count() - std::min(entries, count()), count());
  }
  /// Returns the number of the first entry whose first four bytes are above `key`.
  [[nodiscard]] Result<std::size_t> upper_bound(std::uint64_t key) const;

 private:
  explicit EntryFile(std::size_t entry_bytes) : entry_bytes_(entry_bytes) {}

  std::size_t entry_bytes_;
  std::shared_ptr<File> file_;
  std::uint64_t bytes_ = 0;
};

/// Reads the index files of a segment. What they lack is missing from the result.
Result<std::shared_ptr<SegmentIndex>> load_index(FileSystem& files, const SegmentFiles& segment,
                                                 std::uint64_t segment_bytes,
                                                 OpenMode mode = OpenMode::kRead);

/// Reads only the entries that `plan` needs. Returns null if the index is small enough to be loaded
/// whole. Corrupt files may give a wrong part, with which the read then fails.
Result<std::shared_ptr<SegmentIndex>> load_index_part(FileSystem& files, const ReadPlan& plan);

/// Returns the entries of the `.index` or `.timeindex` file at `path` that come before `tail`,
/// followed by `tail`. Both indexes are sparse, so unreadable entries are left out.
Result<std::vector<std::uint8_t>> join_index_file(FileSystem& files, const std::string& path,
                                                  ByteView tail);

}  // namespace millrace::storage
