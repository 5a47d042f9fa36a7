#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "cli/problem.h"

namespace millrace::cli {

struct ListedOffset {
  std::string topic;
  PartitionIndex partition;
  Offset offset;

  friend bool operator==(const ListedOffset&, const ListedOffset&) = default;
};

/// Lines of topic, partition and offset, between commas, semicolons or tabs: what
/// kafka-consumer-groups exports and reads, also as a spreadsheet saves it. A first line of
/// headings is skipped. Problems name `path` and the line.
Answer<std::vector<ListedOffset>> parse_offset_list(std::string_view text, const std::string& path);

}  // namespace millrace::cli
