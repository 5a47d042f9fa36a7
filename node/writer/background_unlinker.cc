#include "node/writer/background_unlinker.h"

#include <deque>
#include <memory>

#include "node/log/log.h"
#include "storage/whole_file.h"

namespace millrace::node {
namespace {

/// Invariant: exactly one task is posted or running while `paths_` is not empty.
class BackgroundUnlinker : public std::enable_shared_from_this<BackgroundUnlinker> {
 public:
  BackgroundUnlinker(storage::FileSystem& files, IoPool& pool) : files_(files), pool_(pool) {}

  void add(std::string path) {
    const MutexLock lock(mutex_);
    paths_.push_back(std::move(path));
    if (paths_.size() == 1) post_first();
  }

 private:
  void post_first() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    pool_.post_background(
        [self = shared_from_this(), path = paths_.front()] { self->unlink(path); });
  }

  void unlink(const std::string& path) {
    if (const Status removed = storage::remove_if_there(files_, path); !removed) {
      warn_once("unlink " + storage::directory_of(path),
                "cannot free the space of a deleted segment; the next start tries again",
                {{"reason", removed.error().message}});
    }
    const MutexLock lock(mutex_);
    paths_.pop_front();
    if (!paths_.empty()) post_first();
  }

  storage::FileSystem& files_;
  IoPool& pool_;
  Mutex mutex_;
  std::deque<std::string> paths_ ABSL_GUARDED_BY(mutex_);  // at most the files of the directory
};

}  // namespace

storage::DeletedFiles::UnlinkLater unlink_in_background(storage::FileSystem& files, IoPool& pool) {
  return [unlinker = std::make_shared<BackgroundUnlinker>(files, pool)](std::string path) {
    unlinker->add(std::move(path));
  };
}

}  // namespace millrace::node
