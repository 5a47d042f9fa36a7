#include "storage/posix/descriptor_cache.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "storage/posix/os_error.h"

namespace millrace::storage {

namespace {
constexpr mode_t kFileMode = 0640;
}

Descriptor::~Descriptor() {
  ::close(fd_);
}

CachedDescriptor::CachedDescriptor(DescriptorCache& cache, std::string path, int flags)
    : cache_(cache), path_(std::move(path)), flags_(flags) {}

CachedDescriptor::~CachedDescriptor() {
  cache_.forget(*this);
}

Result<std::shared_ptr<Descriptor>> CachedDescriptor::get() {
  return cache_.use(*this);
}

/// A connection may take what a spare one leaves before the file does: then the next makes room.
int DescriptorCache::open(const std::string& path, int flags) {
  for (;;) {
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
    const int error = errno;
    if (fd < 0 && error == EMFILE && release_spare()) continue;
    if (fd >= 0) refill_spares();
    errno = error;
    return fd;
  }
}

void DescriptorCache::close(std::unique_ptr<Descriptor> descriptor) const {
  struct stat info{};
  if (run_later_ && ::fstat(descriptor->fd(), &info) == 0 && info.st_nlink == 0)
    run_later_([descriptor = std::move(descriptor)]() mutable { descriptor.reset(); });
}

bool DescriptorCache::release_spare() {
  const std::lock_guard lock(mutex_);
  if (spares_.empty()) return false;
  spares_.pop_back();
  return true;
}

void DescriptorCache::refill_spares() {
  const std::lock_guard lock(mutex_);
  while (spares_.size() < kSpares) {
    const int spare = ::open("/", O_PATH | O_CLOEXEC);
    if (spare < 0) return;
    spares_.push_back(std::make_unique<Descriptor>(spare));
  }
}

Status CachedDescriptor::keep_open() {
  return cache_.keep_open(*this);
}

Status DescriptorCache::keep_open(CachedDescriptor& file) {
  ASSIGN_OR_RETURN(auto descriptor, use(file));
  const std::lock_guard lock(mutex_);
  if (file.is_kept_) return {};
  if (file.descriptor_) {
    used_.erase(file.place_);
  } else {
    file.descriptor_ = std::move(descriptor);  // another thread has evicted it meanwhile
  }
  file.is_kept_ = true;
  return {};
}

Result<std::shared_ptr<Descriptor>> DescriptorCache::use(CachedDescriptor& file) {
  int flags = 0;
  {
    const std::lock_guard lock(mutex_);
    if (file.descriptor_ && !file.is_kept_) used_.splice(used_.begin(), used_, file.place_);
    if (file.descriptor_) return file.descriptor_;
    flags = file.flags_;
  }
  const int fd = open(file.path_, flags);
  if (fd < 0) return os_failure("open", file.path_, errno);
  // Turns the kernel's read-ahead off: see File::start_read.
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
  // Both are declared before the lock, so that they are closed after it is released.
  const std::shared_ptr<Descriptor> opened(
      new Descriptor(fd), [this](Descriptor* last) { close(std::unique_ptr<Descriptor>(last)); });
  std::shared_ptr<Descriptor> evicted;
  const std::lock_guard lock(mutex_);
  if (file.descriptor_) return file.descriptor_;  // another thread was faster
  // Created once: opening again must not make an empty file in place of one that vanished.
  file.flags_ &= ~O_CREAT;
  file.descriptor_ = opened;
  used_.push_front(&file);
  file.place_ = used_.begin();
  if (used_.size() > limit_) {
    evicted = std::move(used_.back()->descriptor_);
    used_.pop_back();
  }
  return opened;
}

void DescriptorCache::forget(CachedDescriptor& file) {
  std::shared_ptr<Descriptor> closed_after_unlock;
  const std::lock_guard lock(mutex_);
  if (!file.descriptor_ || file.is_kept_) return;
  used_.erase(file.place_);
  closed_after_unlock = std::move(file.descriptor_);
}

}  // namespace millrace::storage
