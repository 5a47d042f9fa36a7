#pragma once

#include <cstdint>
#include <mutex>

namespace millrace::storage {

/// Writes zeros ahead of small writes into a preallocated file, which is the journal.
///
/// A file system marks preallocated blocks as unwritten. The first write to one changes that mark,
/// so its sync also has to commit the file system's metadata. With zeros written ahead, one sync
/// does that for many blocks. No reader sees a difference: unwritten blocks read as zeros.
///
/// Owner: one open file, through which all writes to it go. Any thread.
/// 1. Nothing has been written at or above `blank_from_` since the file was empty.
class ZeroAhead {
 public:
  static constexpr std::uint64_t kStepBytes = 256 << 10;
  /// Larger writes convert enough blocks by themselves, and zeros would double their bytes.
  static constexpr std::uint64_t kSmallWriteBytesMax = 16 << 10;

  /// The file was empty and is now preallocated up to `size`. 0: write no zeros any more.
  void reset(std::uint64_t size);
  /// Before every write. A failure to write zeros only costs time, and is not reported.
  void before_write(int descriptor, std::uint64_t position, std::uint64_t count);

 private:
  std::mutex mutex_;  // guards the two below, and is held while zeros are written
  std::uint64_t blank_from_ = 0;
  std::uint64_t size_ = 0;
};

}  // namespace millrace::storage
