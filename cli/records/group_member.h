#pragma once

#include <memory>
#include <string>

#include "cli/records/record_source.h"

namespace millrace::cli {

struct MemberOptions {
  std::string topic;
  std::string group;
  bool begins_at_end = false;  // of partitions without a committed offset
  bool quick_end = false;
  ReadLimit limit{};
};

/// Reads a topic as a member of a consumer group. It commits only what on_written() has confirmed:
/// a record may be read twice, but is never skipped.
Answer<std::unique_ptr<RecordSource>> join_group(const Globals& globals, MemberOptions options);

}  // namespace millrace::cli
