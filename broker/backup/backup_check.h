#pragma once

#include <map>
#include <set>

#include "broker/backup/needed_objects.h"

namespace millrace::broker {

/// Checks that the bucket has all objects that some topics of a backup need. Owned by a job.
class BackupCheck {
 public:
  struct TopicResult {
    std::uint64_t bytes = 0;
    std::string problem;  // the first; empty if the topic can be restored
  };

  BackupCheck(JobIo& io, controller::ImagePtr image,
              std::span<const controller::Topic* const> topics);

  /// Without `reads_records`, data objects only have to be listed, with their size and readable.
  void run(bool reads_offsets, bool reads_records, JobIo::Done done);
  [[nodiscard]] const TopicResult& result_of(const TopicId& topic) const {
    return topics_.at(topic);
  }
  [[nodiscard]] const std::vector<std::string>& offset_problems() const { return offset_problems_; }

 private:
  void survey(bool reads_records);
  void list_folders(const std::vector<std::string>& folders, const JobIo::Done& done);
  void check_next_range();
  void check_common_objects();
  void add_problem(const TopicId& topic, const std::string& problem);

  JobIo& io_;
  const controller::ImagePtr image_;
  JobIo::Done done_;
  std::map<TopicId, TopicResult> topics_;
  std::vector<std::string> offset_problems_;
  NeededObjects needed_;
};

}  // namespace millrace::broker
