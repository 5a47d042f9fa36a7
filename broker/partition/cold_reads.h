#pragma once

#include <cstdint>
#include <deque>

#include "broker/limits.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// Limits the concurrent disk reads of one shard to `running_max`, and queues the rest. A read is
/// "cold" if its data is not in the page cache. Owned by ShardReads.
class ColdReads {
 public:
  explicit ColdReads(std::size_t running_max = kColdReadsMax) : running_max_(running_max) {}

  void start(ColdJob job, ShardOutput& output) {
    if (running_ >= running_max_) {
      line_.push_back(std::move(job));
      return;
    }
    ++running_;
    output.cold_jobs.push_back(std::move(job));
  }

  /// Records that a read has completed, and starts the next queued read, if any.
  void finish(ShardOutput& output) {
    CHECK(running_ > 0);
    --running_;
    if (line_.empty()) return;
    ColdJob next = std::move(line_.front());
    line_.pop_front();
    start(std::move(next), output);
  }

  [[nodiscard]] std::size_t running() const { return running_; }
  [[nodiscard]] std::size_t waiting() const { return line_.size(); }

 private:
  const std::size_t running_max_;
  std::size_t running_ = 0;
  std::deque<ColdJob> line_;
};

}  // namespace millrace::broker
