#pragma once

#include <set>

#include "broker/backup/job_io.h"
#include "storage/tier/object_set.h"

namespace millrace::broker {

/// Visits all objects that some tiers need. It reads from the bucket, never from the cache. Owned
/// by a job.
class TierWalk {
 public:
  struct Visitor {
    /// For each manifest, page and footer.
    std::function<void(const TopicId&, const storage::TierEntry&)> on_object;
    /// A part is missing or corrupt, so the objects that it lists are not visited.
    std::function<void(const TopicId&, const Error&)> on_error;
    JobIo::Done done;
    bool reads_records = false;
    /// Visits what several tiers share only once.
    bool skips_repeats = false;
  };

  explicit TierWalk(JobIo& io) : io_(io) {}

  void add(const TopicId& topic, const controller::TierState& tier);
  /// Requires: no earlier run is in progress.
  void run(Visitor visitor);

 private:
  struct Read {
    TopicId topic;
    Offset start;
    std::vector<storage::TierEntry> entries;  // one index, or adjoining blocks
  };

  void advance();
  void begin(const Read& read);
  void on_index(const Read& read, const storage::TierIndex& index);

  JobIo& io_;
  Visitor visitor_;
  std::vector<Read> stack_;
  std::set<std::pair<std::string, Offset>> visited_;
  std::size_t in_flight_ = 0;
};

/// Adds the name, or ends the job if the set is full.
void add_object(JobIo& io, storage::ObjectSet& objects, const std::string& name);
/// Sorts the set on the I/O pool.
void sort_objects(JobIo& io, const std::shared_ptr<storage::ObjectSet>& objects,
                  const JobIo::Done& done);

}  // namespace millrace::broker
