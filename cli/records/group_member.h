#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/records/record_source.h"
#include "cli/records/topic_monitor.h"

namespace millrace::cli {

struct MemberOptions {
  std::string topic;
  std::string group;
  bool begins_at_end = false;  // of partitions without a committed offset
  bool quick_end = false;
  ReadLimit limit{};
};

/// Reads a topic as a member of a consumer group. It commits only what on_written() has confirmed:
/// a record may be read twice, but is never skipped while the topic exists. With a `monitor`, the
/// member fails when the topic is deleted.
Answer<std::unique_ptr<RecordSource>> join_group(const Globals& globals, MemberOptions options,
                                                 std::optional<TopicMonitor> monitor = {});

}  // namespace millrace::cli
