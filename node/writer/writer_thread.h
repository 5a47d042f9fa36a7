#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include <array>
#include <atomic>
#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "node/loops/cpu_meter.h"
#include "node/loops/io_pool.h"
#include "node/loops/machine_limits.h"
#include "node/loops/semaphore.h"
#include "node/writer/append_gatherer.h"
#include "node/writer/checkpoint_pacer.h"
#include "node/writer/round_pacer.h"
#include "node/writer/sync_meter.h"
#include "storage/clean_shutdown.h"
#include "storage/writer/directory_writer.h"

namespace millrace::node {

/// Runs the DirectoryWriter of one log directory. A turn takes all operations that have gathered,
/// merges the appends of each log, lets the DirectoryWriter write them, and begins a commit round
/// unless the RoundPacer postpones it. Small appends wait for their turn if the AppendGatherer says
/// so.
///
/// Two threads take turns, one at a time. The one that began a round syncs it, and then takes
/// the next turn; the other is woken only if operations arrive meanwhile. An append to an idle
/// directory therefore wakes one thread. Beside the rounds, one job at a time runs on the I/O pool:
/// a batch of file changes or a checkpoint. A turn never waits for a sync.
///
/// Owner: the assembly. Any thread may call submit(), post() and counters(); the tasks of one
/// caller, and its operations on each log, are carried out in the order of its calls.
class WriterThread {
 public:
  /// Gets what happened, in a turn.
  using Deliver = absl::AnyInvocable<void(std::vector<storage::WriterEvent>)>;
  /// Gets the result of DirectoryWriter::take_removed_logs(), in a turn.
  using OnRemoved = absl::AnyInvocable<void(std::vector<TopicPartitionId>)>;
  /// A stop may abandon a checkpoint with more syncs. The next start then replays the journal, and
  /// reads the records that the index files lack, which has to take less time than those syncs.
  static constexpr std::size_t kStopCheckpointSyncsMax = 3'000;
  /// About how much a disk reads in the time that a checkpoint needs for each sync.
  static constexpr std::uint64_t kReadBytesPerSync = 64 << 10;

  using WriterTask = absl::AnyInvocable<void(storage::DirectoryWriter&) &&>;

  WriterThread(std::string name, std::unique_ptr<storage::DirectoryWriter> writer, IoPool& pool,
               Deliver deliver, OnRemoved on_removed);
  ~WriterThread();
  WriterThread(const WriterThread&) = delete;
  WriterThread& operator=(const WriterThread&) = delete;

  void start();
  void submit(std::vector<storage::WriteOp> ops);
  /// Runs in a turn, in order with the caller's operations.
  void post(WriterTask task);
  /// Calls DirectoryWriter::remove_log() once the writer is quiet, after what was submitted before.
  void remove_log(const TopicPartitionId& id);
  /// Carries out and commits everything submitted so far, writes a last checkpoint and ends the
  /// threads. Blocks. False when the directory is fenced. Idempotent.
  bool finish();
  /// Requires: finish() has returned true.
  [[nodiscard]] storage::CleanShutdown shutdown_kind() const;

  /// Sets millrace.capacity.disk.bytes.per.second; 0 means unknown. Any thread.
  void set_capacity(std::uint64_t bytes_per_second) { capacity_ = bytes_per_second; }

  [[nodiscard]] storage::WriterCounters counters() const;
  /// See SyncMeter. Any thread.
  [[nodiscard]] std::chrono::microseconds sync_time() const;
  [[nodiscard]] Duration slowest_round_time() const;
  /// See AppendGatherer. Any thread.
  [[nodiscard]] Duration gather_interval() const;

 private:
  struct Inbox {
    std::vector<WriterTask> tasks;
    std::vector<storage::WriteOp> ops;  // submitted since the last post(); written after `tasks`
    std::size_t ops_weight = 0;         // see AppendGatherer::weight_of()
    std::vector<TopicPartitionId> removals;
    bool finishing = false;

    [[nodiscard]] bool is_empty() const { return tasks.empty() && ops.empty() && removals.empty(); }
  };

  void run();
  std::optional<Inbox> begin_turn();
  void sleep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool has_work() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool is_gathering() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool take_turn(Inbox inbox);
  std::unique_ptr<storage::CommitRound> end_turn(bool is_last);
  [[nodiscard]] Duration pause() const;
  void run_tasks(std::vector<WriterTask> tasks);
  void write(std::vector<storage::WriteOp> ops);
  void sample_utilization(MonotonicTime now);
  void begin_round(bool is_finishing);
  void run_round(std::unique_ptr<storage::CommitRound> round);
  void on_round_done(std::unique_ptr<storage::CommitRound> round);
  void retry_round(bool is_finishing);
  void work_on_jobs(bool is_finishing, bool last);
  bool begin_file_changes();
  void begin_checkpoint(bool is_finishing);
  [[nodiscard]] bool is_checkpoint_urgent(bool is_finishing) const;
  void maybe_abandon_checkpoint();
  void end_job(WriterTask finish);
  [[nodiscard]] bool is_quiet() const { return !round_out_ && !job_out_; }
  void deliver_events();
  void add_to_inbox(absl::FunctionRef<void(Inbox&)> add);

  const std::string name_;
  const std::unique_ptr<storage::DirectoryWriter> writer_;  // only in a turn, once started
  IoPool& pool_;
  Deliver deliver_;
  OnRemoved on_removed_;
  storage::RunAll run_all_;
  storage::RunAll run_all_in_background_;
  std::array<std::thread, 2> threads_;
  std::atomic<std::uint64_t> capacity_ = 0;
  std::atomic<bool> has_abandoned_checkpoint_ = false;
  // Only in a turn:
  RoundPacer pacer_;
  AppendGatherer gatherer_;
  const std::size_t cores_ = read_machine_limits().cores;
  CpuTotals sampled_cpu_;
  std::uint64_t sampled_syncs_ = 0;
  bool is_round_postponed_ = false;        // by the pacer
  std::deque<TopicPartitionId> removals_;  // wait until the writer is quiet
  bool round_out_ = false;
  std::unique_ptr<storage::CommitRound> round_to_run_;  // out, and runs when the turn has ended
  std::unique_ptr<storage::CommitRound> round_without_space_;  // out, and waits to run again
  std::chrono::steady_clock::time_point retry_round_at_;
  bool job_out_ = false;
  WriterTask finish_job_;             // waits until no round is out
  std::size_t checkpoint_syncs_ = 0;  // estimated for the job; 0 if that is no checkpoint
  std::shared_ptr<CheckpointPacer> checkpoint_pacer_;  // of the job, until that is urgent
  bool last_checkpoint_begun_ = false;
  std::chrono::steady_clock::time_point last_checkpoint_ = std::chrono::steady_clock::now();
  std::uint64_t checkpointed_bytes_ = 0;
  std::optional<std::uint64_t> checkpointed_rounds_;  // when the last checkpoint began

  Semaphore wake_;
  mutable Mutex mutex_;  // guards all below
  Inbox inbox_ ABSL_GUARDED_BY(mutex_);
  bool is_in_turn_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
  int sleeping_ ABSL_GUARDED_BY(mutex_) = 0;  // threads
  // These five as the last turn left them:
  Duration gather_interval_ ABSL_GUARDED_BY(mutex_){0};
  std::optional<std::chrono::steady_clock::time_point> gathers_until_ ABSL_GUARDED_BY(mutex_);
  bool awaits_disk_ ABSL_GUARDED_BY(mutex_) = false;  // a round or a job will add a task
  std::chrono::steady_clock::time_point next_turn_at_ ABSL_GUARDED_BY(mutex_);
  storage::WriterCounters counters_ ABSL_GUARDED_BY(mutex_);
  SyncMeter sync_meter_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
