#include "node/writer/writer_thread.h"

#include <chrono>

#include "node/log/log.h"
#include "node/loops/system_clock.h"
#include "node/loops/threads.h"
#include "node/writer/checkpoint_timer.h"
#include "node/writer/run_all.h"
#include "storage/writer/merge_appends.h"

namespace millrace::node {
namespace {

/// How often a round is tried for which the journal had no space.
constexpr auto kRoundRetry = std::chrono::seconds(1);
/// A long turn reports its writes after this many bytes, so that the shards can replicate them
/// meanwhile. Each report may have to wake a shard.
constexpr std::uint64_t kUnreportedBytesMax = 256 << 10;

/// A removal closes the files of its log, and the appends of other logs wait meanwhile.
constexpr std::size_t kRemovalsPerTurnMax = 500;

}  // namespace

WriterThread::WriterThread(std::string name, std::unique_ptr<storage::DirectoryWriter> writer,
                           IoPool& pool, Deliver deliver, OnRemoved on_removed)
    : name_(std::move(name)),
      writer_(std::move(writer)),
      pool_(pool),
      deliver_(std::move(deliver)),
      on_removed_(std::move(on_removed)),
      run_all_(run_all_on(pool)),
      run_all_in_background_(run_all_in_background_on(pool)) {}

WriterThread::~WriterThread() {
  finish();
}

void WriterThread::start() {
  for (auto& thread : threads_) thread = std::thread([this] { run(); });
}

void WriterThread::submit(std::vector<storage::WriteOp> ops) {
  const std::size_t weight = AppendGatherer::weight_of(ops);
  add_to_inbox([&](Inbox& inbox) {
    inbox.ops_weight += weight;
    if (inbox.ops.empty()) return inbox.ops.swap(ops);
    std::move(ops.begin(), ops.end(), std::back_inserter(inbox.ops));
  });
}

void WriterThread::post(WriterTask task) {
  add_to_inbox([&](Inbox& inbox) {
    if (!inbox.ops.empty()) {
      inbox.ops_weight = 0;
      inbox.tasks.emplace_back([this, ops = std::exchange(inbox.ops, {})](
                                   storage::DirectoryWriter&) mutable { write(std::move(ops)); });
    }
    inbox.tasks.push_back(std::move(task));
  });
}

void WriterThread::remove_log(const TopicPartitionId& id) {
  add_to_inbox([&](Inbox& inbox) { inbox.removals.push_back(id); });
}

void WriterThread::add_to_inbox(absl::FunctionRef<void(Inbox&)> add) {
  {
    const MutexLock lock(mutex_);
    const bool was_empty = inbox_.is_empty();
    const bool had_work = has_work();
    add(inbox_);
    // A thread has been woken for the first entry, or looks at the inbox when its turn ends. If
    // that entry has to wait, the thread sleeps again until the end of the wait.
    const bool needs_thread = was_empty || (!had_work && has_work());
    if (is_in_turn_ || !needs_thread || sleeping_ == 0) return;
  }
  wake_.post();
}

void WriterThread::run() {
  name_this_thread(name_);
  block_signals();
  while (auto inbox = begin_turn()) {
    const bool is_last = take_turn(std::move(*inbox));
    if (auto round = end_turn(is_last)) run_round(std::move(round));
  }
}

/// Waits for tasks, for the time to end, or for a while. Nothing after the last turn.
std::optional<WriterThread::Inbox> WriterThread::begin_turn() {
  const MutexLock lock(mutex_);
  while (!has_ended_ &&
         (is_in_turn_ || (!has_work() && std::chrono::steady_clock::now() < next_turn_at_)))
    sleep();
  if (has_ended_) return std::nullopt;
  is_in_turn_ = true;
  Inbox taken;
  taken.finishing = inbox_.finishing;
  std::swap(taken.tasks, inbox_.tasks);
  if (!is_gathering()) {
    std::swap(taken.ops, inbox_.ops);
    inbox_.ops_weight = 0;
  }
  std::swap(taken.removals, inbox_.removals);
  return taken;
}

/// The thread that has the turn keeps the time of the next one.
void WriterThread::sleep() {
  auto until = is_in_turn_ ? std::nullopt : std::optional(next_turn_at_);
  if (until && gathers_until_ && !inbox_.ops.empty()) until = std::min(until, gathers_until_);
  ++sleeping_;
  mutex_.unlock();
  until ? wake_.wait_until(*until) : wake_.wait();
  mutex_.lock();
  --sleeping_;
}

bool WriterThread::has_work() const {
  return !inbox_.tasks.empty() || !inbox_.removals.empty() ||
         (!inbox_.ops.empty() && !is_gathering()) || (inbox_.finishing && !awaits_disk_);
}

/// Whether the operations in the inbox wait for more. A removal has to follow them.
bool WriterThread::is_gathering() const {
  return gathers_until_ && inbox_.ops_weight < AppendGatherer::kGatheredBytesMax &&
         inbox_.removals.empty() && !inbox_.finishing &&
         std::chrono::steady_clock::now() < *gathers_until_;
}

/// Returns whether it was the last one.
bool WriterThread::take_turn(Inbox inbox) {
  removals_.insert(removals_.end(), inbox.removals.begin(), inbox.removals.end());
  const bool may_end = inbox.finishing && inbox.is_empty() && removals_.empty() && is_quiet() &&
                       !is_round_postponed_;
  run_tasks(std::move(inbox.tasks));
  write(std::move(inbox.ops));
  if (has_abandoned_checkpoint_) return finish_job_ != nullptr;
  if (round_without_space_) retry_round(inbox.finishing);
  if (!round_out_) {
    // The journal is the round's while one is out, so everything that looks at it comes first.
    work_on_jobs(inbox.finishing, may_end);
    begin_round(inbox.finishing);
    // A round that finds the journal full asks for a checkpoint.
    if (!round_out_) work_on_jobs(inbox.finishing, false);
  }
  deliver_events();
  if (inbox.finishing) maybe_abandon_checkpoint();
  if (may_end && last_checkpoint_begun_ && is_quiet()) return true;
  if (may_end) last_checkpoint_begun_ = true;
  return false;
}

/// Returns the round that the turn has begun, if any.
std::unique_ptr<storage::CommitRound> WriterThread::end_turn(bool is_last) {
  auto round = std::move(round_to_run_);
  const MutexLock lock(mutex_);
  is_in_turn_ = false;
  has_ended_ = is_last;
  awaits_disk_ = (round_out_ && !round_without_space_) || job_out_;
  next_turn_at_ = std::chrono::steady_clock::now() + pause();
  gather_interval_ = gatherer_.interval();
  gathers_until_.reset();
  if (const auto until = gatherer_.gathers_until())
    gathers_until_.emplace(until->time_since_epoch());
  counters_ = writer_->counters();
  if (round) sync_meter_.begin_round(counters_.bytes_written, SystemClock().now());
  // Without a round this thread looks at the inbox next.
  if (sleeping_ > 0 && (is_last || (round && (!inbox_.is_empty() || has_work())))) wake_.post();
  return round;
}

/// Until the next turn, where no task comes.
Duration WriterThread::pause() const {
  if (round_without_space_) return kRoundRetry;
  if (is_round_postponed_) return pacer_.time_until_next_round(SystemClock().now());
  return is_quiet() && writer_->wants_checkpoint() ? kCheckpointPause : kCheckpointInterval;
}

void WriterThread::run_tasks(std::vector<WriterTask> tasks) {
  for (auto& task : tasks) {
    std::move(task)(*writer_);
    deliver_events();
  }
}

void WriterThread::write(std::vector<storage::WriteOp> ops) {
  if (!ops.empty()) {
    const MonotonicTime now = SystemClock().now();
    if (gatherer_.wants_sample(now)) sample_utilization(now);
    gatherer_.on_write(ops, now);
  }
  std::uint64_t reported_bytes = writer_->counters().bytes_written;
  for (auto& op : storage::merge_appends(std::move(ops))) {
    writer_->submit(std::move(op));
    if (writer_->counters().bytes_written - reported_bytes < kUnreportedBytesMax) continue;
    reported_bytes = writer_->counters().bytes_written;
    deliver_events();
  }
  deliver_events();
}

void WriterThread::sample_utilization(MonotonicTime now) {
  const CpuTotals before = std::exchange(sampled_cpu_, CpuTotals::read(now));
  const std::uint64_t all_syncs = writer_->counters().round_syncs;
  const std::uint64_t syncs = all_syncs - std::exchange(sampled_syncs_, all_syncs);
  gatherer_.on_sample(std::max(cpu_utilization(before, sampled_cpu_, cores_),
                               pacer_.operations_share(syncs, now - before.at)),
                      now);
}

void WriterThread::begin_round(bool is_finishing) {
  const MonotonicTime now = SystemClock().now();
  is_round_postponed_ = !is_finishing && pacer_.time_until_next_round(now) > Duration(0);
  if (is_round_postponed_) return;
  pacer_.observe_appends(writer_->counters().bytes_written, capacity_, now);
  writer_->set_bandwidth_scarce(pacer_.is_bandwidth_scarce());
  round_to_run_ = writer_->start_round();
  round_out_ = round_to_run_ != nullptr;
  if (round_out_) pacer_.on_round_begun(writer_->counters().round_syncs, now);
}

/// Outside of a turn.
void WriterThread::run_round(std::unique_ptr<storage::CommitRound> round) {
  round->run(run_all_);
  const MutexLock lock(mutex_);
  sync_meter_.end_round(SystemClock().now());
  // No thread is woken: this one looks at the inbox next.
  inbox_.tasks.emplace_back([this, round = std::move(round)](storage::DirectoryWriter&) mutable {
    on_round_done(std::move(round));
  });
}

void WriterThread::on_round_done(std::unique_ptr<storage::CommitRound> round) {
  if (round->lacks_space()) {
    warn_once("journal space " + name_,
              "no space left for the journal: nothing is acknowledged until space is freed");
    round_without_space_ = std::move(round);
    retry_round_at_ = std::chrono::steady_clock::now() + kRoundRetry;
    return;
  }
  round_out_ = false;
  writer_->finish_round(std::move(round));
}

void WriterThread::retry_round(bool is_finishing) {
  if (is_finishing) {
    round_out_ = false;
    writer_->finish_round(std::exchange(round_without_space_, nullptr));
  } else if (std::chrono::steady_clock::now() >= retry_round_at_) {
    round_to_run_ = std::exchange(round_without_space_, nullptr);
  }
}

void WriterThread::work_on_jobs(bool is_finishing, bool last) {
  if (finish_job_) {
    std::exchange(finish_job_, nullptr)(*writer_);
    job_out_ = false;
    checkpoint_syncs_ = 0;
    checkpoint_pacer_.reset();
  }
  if (checkpoint_pacer_ && is_checkpoint_urgent(is_finishing))
    std::exchange(checkpoint_pacer_, nullptr)->stop_pacing();
  if (job_out_) return;
  // The round that records them causes the next turn.
  for (std::size_t i = 0; i < kRemovalsPerTurnMax && !removals_.empty(); ++i, removals_.pop_front())
    writer_->remove_log(removals_.front());
  if (begin_file_changes()) return;
  const auto since = std::chrono::steady_clock::now() - last_checkpoint_;
  const bool has_new_rounds = checkpointed_rounds_ != writer_->counters().rounds;
  const bool wanted =
      writer_->wants_checkpoint() && may_repeat_checkpoint(since, is_finishing, has_new_rounds);
  const std::uint64_t written = writer_->counters().bytes_written - checkpointed_bytes_;
  const bool due = is_checkpoint_due(since, written, writer_->has_deferred_files());
  if (wanted || due || (last && !last_checkpoint_begun_)) begin_checkpoint(is_finishing);
}

bool WriterThread::begin_file_changes() {
  auto batch = writer_->start_file_changes();
  if (!batch) return false;
  job_out_ = true;
  pool_.post_background([this, batch = std::move(batch)]() mutable {
    batch->run(run_all_in_background_);
    end_job([batch = std::move(batch)](storage::DirectoryWriter& writer) mutable {
      writer.finish_file_changes(std::move(batch));
    });
  });
  return true;
}

bool WriterThread::is_checkpoint_urgent(bool is_finishing) const {
  return is_finishing || !removals_.empty() || writer_->is_checkpoint_urgent();
}

void WriterThread::begin_checkpoint(bool is_finishing) {
  // The pauses occupy a thread of the pool, and other background work needs one too.
  const bool is_paced =
      pool_.background_threads() > 1 && !is_checkpoint_urgent(is_finishing) &&
      std::chrono::steady_clock::now() - last_checkpoint_ >= kPacedCheckpointIntervalMin;
  auto checkpoint = writer_->start_checkpoint();
  if (!checkpoint) return;
  job_out_ = true;
  checkpoint_syncs_ = checkpoint->estimated_syncs();
  last_checkpoint_ = std::chrono::steady_clock::now();
  checkpointed_bytes_ = writer_->counters().bytes_written;
  checkpointed_rounds_ = writer_->counters().rounds;
  checkpoint_pacer_ = std::make_shared<CheckpointPacer>(capacity_);
  if (!is_paced) checkpoint_pacer_->stop_pacing();
  pool_.post_background(
      [this, checkpoint = std::move(checkpoint), pacer = checkpoint_pacer_]() mutable {
        checkpoint->run(
            [&](std::vector<Task> steps) { pacer->run(std::move(steps), run_all_in_background_); },
            [this] { return has_abandoned_checkpoint_.load(); });
        end_job([checkpoint = std::move(checkpoint)](storage::DirectoryWriter& writer) mutable {
          writer.finish_checkpoint(std::move(checkpoint));
        });
      });
}

/// Operations that are not in the journal yet may need the space that the checkpoint frees.
void WriterThread::maybe_abandon_checkpoint() {
  const bool saves_time = checkpoint_syncs_ > kStopCheckpointSyncsMax &&
                          writer_->unindexed_bytes() < checkpoint_syncs_ * kReadBytesPerSync;
  if (!saves_time || round_out_ || is_round_postponed_ || !removals_.empty() ||
      writer_->has_unrecorded_operations())
    return;
  has_abandoned_checkpoint_ = true;
}

/// On the pool.
void WriterThread::end_job(WriterTask finish) {
  post([this, finish = std::move(finish)](storage::DirectoryWriter&) mutable {
    finish_job_ = std::move(finish);
  });
}

void WriterThread::deliver_events() {
  auto events = writer_->take_events();
  if (!events.empty()) deliver_(std::move(events));
  auto removed = writer_->take_removed_logs();
  if (!removed.empty()) on_removed_(std::move(removed));
}

bool WriterThread::finish() {
  if (threads_.front().joinable()) {
    {
      const MutexLock lock(mutex_);
      inbox_.finishing = true;
      inbox_.tasks.emplace_back([](storage::DirectoryWriter&) {});  // a turn even while a job runs
    }
    wake_.post();
    for (auto& thread : threads_) thread.join();
  }
  return !writer_->fenced().has_value();
}

storage::CleanShutdown WriterThread::shutdown_kind() const {
  using enum storage::CleanShutdown;
  if (has_abandoned_checkpoint_) return kJournaled;
  return writer_->is_checkpointed() ? kCheckpointed : kIncomplete;
}

std::chrono::microseconds WriterThread::sync_time() const {
  const MutexLock lock(mutex_);
  return sync_meter_.sync_time(SystemClock().now());
}

Duration WriterThread::slowest_round_time() const {
  const MutexLock lock(mutex_);
  return sync_meter_.slowest_time(SystemClock().now());
}

Duration WriterThread::gather_interval() const {
  const MutexLock lock(mutex_);
  // An idle writer takes no turns.
  const bool is_current = gathers_until_ && std::chrono::steady_clock::now() <
                                                *gathers_until_ + AppendGatherer::kSampleAgeMax;
  return is_current ? gather_interval_ : Duration(0);
}

storage::WriterCounters WriterThread::counters() const {
  const MutexLock lock(mutex_);
  return counters_;
}

}  // namespace millrace::node
