#include "node/compaction/compaction_thread.h"

#include <algorithm>
#include <chrono>

#include "node/loops/threads.h"

namespace millrace::node {
namespace {

/// How often the thread checks whether a shard has abandoned the current pass.
constexpr std::chrono::milliseconds kTurnPoll{100};

}  // namespace

CompactionThread::CompactionThread(storage::FileSystem& files, const Clock& clock, Deliver deliver)
    : files_(files), clock_(clock), deliver_(std::move(deliver)) {}

CompactionThread::~CompactionThread() {
  stop();
}

void CompactionThread::start() {
  thread_ = std::thread([this] { run(); });
}

void CompactionThread::submit(broker::ShardIndex from, broker::CompactionJob job) {
  {
    const MutexLock lock(mutex_);
    jobs_.emplace_back(from, std::move(job));
  }
  wake_.notify_one();
}

void CompactionThread::stop() {
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

bool CompactionThread::spend(std::uint64_t bytes) {
  const auto until =
      std::chrono::steady_clock::now() + rate_.spend(static_cast<double>(bytes), clock_.now());
  const MutexLock lock(mutex_);
  while (!is_stopping_ && std::chrono::steady_clock::now() < until) wake_.wait_until(mutex_, until);
  return !is_stopping_;
}

void CompactionThread::run() {
  name_this_thread("compaction");
  block_signals();
  lower_priority_of_this_thread();
  while (auto job = wait_for_job()) {
    auto& [from, work] = *job;
    rate_.set_rate(work.bytes_per_second, clock_.now());
    auto next = work.pass->run(files_, *this);
    deliver_(from, {std::move(work), std::move(next)});
  }
}

std::optional<CompactionThread::Job> CompactionThread::wait_for_job() {
  const MutexLock lock(mutex_);
  for (;;) {
    if (is_stopping_) return std::nullopt;
    if (auto job = take_job()) return job;
    if (jobs_.empty()) {
      wake_.wait(mutex_);
    } else {
      wake_.wait_for(mutex_, kTurnPoll);
    }
  }
}

/// Returns the next step of the current pass, or the first step of a new pass if none is running.
std::optional<CompactionThread::Job> CompactionThread::take_job() {
  const bool is_free = turn_.expired();
  const auto found = std::find_if(jobs_.begin(), jobs_.end(), [&](const Job& job) {
    return job.second.turn != nullptr || is_free;
  });
  if (found == jobs_.end()) return std::nullopt;
  Job job = std::move(*found);
  jobs_.erase(found);
  if (job.second.turn == nullptr) {
    const auto turn = std::make_shared<const int>(0);
    turn_ = turn;
    job.second.turn = turn;
  }
  return job;
}

}  // namespace millrace::node
