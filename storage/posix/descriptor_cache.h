#pragma once

#include <fcntl.h>

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"

namespace millrace::storage {

/// An open descriptor; closed when the last holder lets go.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor();
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  [[nodiscard]] int fd() const { return fd_; }

 private:
  int fd_;
};

class DescriptorCache;

/// The place of one file in the cache: its path and, while the cache keeps it open, its descriptor.
class CachedDescriptor {
 public:
  CachedDescriptor(DescriptorCache& cache, std::string path, int flags);
  ~CachedDescriptor();
  CachedDescriptor(const CachedDescriptor&) = delete;
  CachedDescriptor& operator=(const CachedDescriptor&) = delete;

  /// The descriptor, opened if need be. Holding the result keeps it open whatever the cache does.
  Result<std::shared_ptr<Descriptor>> get();
  /// Takes the descriptor out of the cache: it stays open as long as this object.
  Status keep_open();
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  friend class DescriptorCache;

  DescriptorCache& cache_;
  const std::string path_;
  int flags_;
  // All guarded by the cache's mutex.
  bool is_kept_ = false;  // not among those that the cache closes
  std::shared_ptr<Descriptor> descriptor_;
  std::list<CachedDescriptor*>::iterator place_;
};

/// Keeps the most recently used descriptors open, at most `limit` of them. Thread-safe.
///
/// A few more are kept back for files: connections may take all that the process can have, and a
/// log that cannot open its next segment is out of use.
class DescriptorCache {
 public:
  static constexpr std::size_t kSpares = 32;

  /// See make_posix_file_system() for `run_later`.
  DescriptorCache(std::size_t limit, std::function<void(Task)> run_later)
      : limit_(limit), run_later_(std::move(run_later)) {}

  /// As open(2), and with its errno, but for the spare ones.
  int open(const std::string& path, int flags);

  Result<std::shared_ptr<Descriptor>> use(CachedDescriptor& file);
  Status keep_open(CachedDescriptor& file);
  void forget(CachedDescriptor& file);

 private:
  void close(std::unique_ptr<Descriptor> descriptor) const;
  bool release_spare();
  void refill_spares();

  const std::size_t limit_;
  const std::function<void(Task)> run_later_;
  /// Guards all below, and the members of CachedDescriptor that say so. No file is opened or closed
  /// under it: one call that waits for the disk would block every thread that uses any file.
  std::mutex mutex_;
  std::list<CachedDescriptor*> used_;  // most recent first
  std::vector<std::unique_ptr<Descriptor>> spares_;
};

}  // namespace millrace::storage
