#include "node/groups/group_store_thread.h"

#include "node/log/log.h"
#include "node/loops/threads.h"
#include "storage/kv/rocks_store.h"

namespace millrace::node {
namespace {

/// After a crash a start applies at most this much of the logs again.
constexpr std::chrono::seconds kFlushInterval{30};
/// The time between attempts to open a store that could not be opened or written.
constexpr std::chrono::seconds kOpenInterval{60};
/// What a healthy disk may need to open or flush the store, or to read a whole partition of it.
constexpr std::chrono::seconds kBulkOperationAllowance{20};
constexpr const char* kGroupStoreOperation = "access to the group store";

}  // namespace

GroupStoreThread::GroupStoreThread(std::string directory, DiskOperations& disk_operations,
                                   Deliver deliver)
    : directory_(std::move(directory)),
      disk_operations_(disk_operations),
      deliver_(std::move(deliver)) {}

GroupStoreThread::~GroupStoreThread() {
  stop();
}

void GroupStoreThread::start() {
  thread_ = std::thread([this] {
    name_this_thread("group-store");
    stop_preempting_on_wakeup();
    run();
  });
}

void GroupStoreThread::submit(broker::ShardIndex from, broker::GroupStoreJob job) {
  const MutexLock lock(mutex_);
  jobs_.emplace_back(from, std::move(job));
  wake_.notify_one();
}

void GroupStoreThread::stop() {
  if (!thread_.joinable()) return;
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
    wake_.notify_one();
  }
  thread_.join();
}

std::vector<GroupStoreThread::Job> GroupStoreThread::wait_for_jobs(bool& is_stopping) {
  const MutexLock lock(mutex_);
  while (jobs_.empty() && !is_stopping_) {
    if (is_flushed_) {
      wake_.wait(mutex_);
    } else if (wake_.wait_until(mutex_, next_flush_) == std::cv_status::timeout) {
      break;
    }
  }
  is_stopping = is_stopping_ && jobs_.empty();
  return std::exchange(jobs_, {});
}

void GroupStoreThread::run() {
  for (bool is_stopping = false; !is_stopping;) {
    for (const auto& [from, job] : wait_for_jobs(is_stopping)) deliver_(from, carry_out(job));
    if (is_stopping || std::chrono::steady_clock::now() >= next_flush_) flush();
  }
  store_.reset();
}

broker::GroupStoreDone GroupStoreThread::carry_out(const broker::GroupStoreJob& job) {
  if (store() == nullptr) {
    broker::GroupStoreDone done;
    done.token = job.token;
    done.error = Error{ErrorCode::kIo, "the group store is not available"};
    return done;
  }
  const bool is_load = std::holds_alternative<broker::GroupStoreJob::Load>(job.work);
  const DiskOperations::Scope scope(disk_operations_, kGroupStoreOperation,
                                    is_load ? kBulkOperationAllowance : Duration(0));
  auto done = broker::run_store_job(*store_, job);
  if (done.is_store_broken()) {
    discard_store(*done.error);
  } else if (is_flushed_ && !std::holds_alternative<broker::GroupStoreJob::ReadEnd>(job.work)) {
    is_flushed_ = false;
    next_flush_ = std::chrono::steady_clock::now() + kFlushInterval;
  }
  return done;
}

storage::RocksStore* GroupStoreThread::store() {
  const auto now = std::chrono::steady_clock::now();
  if (store_ || now < next_open_) return store_.get();
  const DiskOperations::Scope scope(disk_operations_, kGroupStoreOperation,
                                    kBulkOperationAllowance);
  if (auto opened = open()) {
    store_ = std::move(*opened);
  } else {
    next_open_ = now + kOpenInterval;
    warn_once("group store " + directory_,
              "the group store cannot be opened: coordinators read their whole logs",
              {{"reason", opened.error().message}});
  }
  return store_.get();
}

/// RocksDB reports missing files like any other failure.
Result<std::unique_ptr<storage::RocksStore>> GroupStoreThread::open() {
  auto opened = storage::RocksStore::open(directory_);
  if (opened || opened.error().code == ErrorCode::kNoSpace) return opened;
  discard_store(opened.error());
  return storage::RocksStore::open(directory_);
}

/// A failed write leaves the store in an unknown state, and no later read may see a partial write.
void GroupStoreThread::discard_store(const Error& why) {
  log_warn("the group store is rebuilt from the logs", {{"reason", why.message}});
  store_.reset();
  is_flushed_ = true;
  const auto gone = storage::RocksStore::destroy(directory_);
  if (!gone) log_warn("the old group store cannot be removed", {{"reason", gone.error().message}});
  // A full or failing disk would fail again at once, so the next attempt waits.
  if (!gone || why.code != ErrorCode::kCorrupt)
    next_open_ = std::chrono::steady_clock::now() + kOpenInterval;
}

void GroupStoreThread::flush() {
  if (std::exchange(is_flushed_, true) || !store_) return;
  const DiskOperations::Scope scope(disk_operations_, kGroupStoreOperation,
                                    kBulkOperationAllowance);
  if (const auto flushed = store_->flush(); !flushed) discard_store(flushed.error());
}

}  // namespace millrace::node
