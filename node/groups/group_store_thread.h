#pragma once

#include <absl/functional/any_invocable.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "broker/groups/group_store.h"
#include "broker/ports.h"
#include "node/disk/disk_operations.h"
#include "node/loops/mutex.h"

namespace millrace::storage {
class RocksStore;
}

namespace millrace::node {

/// The thread that owns the group store, a RocksDB copy of the groups' logs. After corruption or a
/// failed write the store is deleted and rebuilt. Without a store, coordinators read their logs.
///
/// Owner: the ClientService. Any thread may call submit(); jobs are done in the order of its calls.
class GroupStoreThread {
 public:
  using Deliver = absl::AnyInvocable<void(broker::ShardIndex, broker::GroupStoreDone)>;

  /// `directory` is created if it does not exist.
  GroupStoreThread(std::string directory, DiskOperations& disk_operations, Deliver deliver);
  ~GroupStoreThread();
  GroupStoreThread(const GroupStoreThread&) = delete;
  GroupStoreThread& operator=(const GroupStoreThread&) = delete;

  void start();
  void submit(broker::ShardIndex from, broker::GroupStoreJob job);
  /// Finishes the submitted jobs, flushes the store and ends the thread. Idempotent.
  void stop();

 private:
  using Job = std::pair<broker::ShardIndex, broker::GroupStoreJob>;

  void run();
  std::vector<Job> wait_for_jobs(bool& is_stopping);
  broker::GroupStoreDone carry_out(const broker::GroupStoreJob& job);
  /// Returns null if the store cannot be opened now.
  storage::RocksStore* store();
  Result<std::unique_ptr<storage::RocksStore>> open();
  void discard_store(const Error& why);
  void flush();

  const std::string directory_;
  DiskOperations& disk_operations_;
  Deliver deliver_;
  std::thread thread_;
  // Only on the thread:
  std::unique_ptr<storage::RocksStore> store_;
  bool is_flushed_ = true;
  std::chrono::steady_clock::time_point next_flush_;
  std::chrono::steady_clock::time_point next_open_;

  Mutex mutex_;  // guards the rest
  CondVar wake_;
  std::vector<Job> jobs_ ABSL_GUARDED_BY(mutex_);
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::node
