#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <memory>
#include <optional>
#include <thread>

#include "base/clock.h"
#include "base/token_bucket.h"
#include "broker/shard_message.h"
#include "node/loops/mutex.h"
#include "storage/file_system.h"

namespace millrace::node {

/// The thread that compacts the logs of a node, one partition at a time, so that only one key map
/// is in memory. It runs at low priority, and is throttled if the operator has set a rate.
///
/// Owner: the ClientService. Any thread may call submit().
class CompactionThread final : private storage::Pace {
 public:
  /// Returns a finished step to the shard that submitted it; called on the compaction thread.
  using Deliver = absl::AnyInvocable<void(broker::ShardIndex, broker::CompactionDone)>;

  CompactionThread(storage::FileSystem& files, const Clock& clock, Deliver deliver);
  ~CompactionThread() override;
  CompactionThread(const CompactionThread&) = delete;
  CompactionThread& operator=(const CompactionThread&) = delete;

  void start();
  void submit(broker::ShardIndex from, broker::CompactionJob job);
  /// Aborts the running job, drops the queued jobs and ends the thread. Blocks. Idempotent.
  void stop();

 private:
  using Job = std::pair<broker::ShardIndex, broker::CompactionJob>;

  bool spend(std::uint64_t bytes) override;
  void run();
  std::optional<Job> wait_for_job();
  std::optional<Job> take_job() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  storage::FileSystem& files_;
  const Clock& clock_;
  Deliver deliver_;
  /// The rate of the pass that runs; only on the thread.
  TokenBucket rate_{1, /*burst=*/Duration(0), /*debt_max=*/std::chrono::hours(24)};
  std::thread thread_;

  Mutex mutex_;  // guards all below
  CondVar wake_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mutex_);
  std::weak_ptr<const void> turn_ ABSL_GUARDED_BY(mutex_);  // of the pass that began last
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::node
