#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/topic_items.h"
#include "cli/output/json.h"
#include "cli/output/shape.h"
#include "proto/kafka/messages/describe_log_dirs.h"

/// The compaction progress of partitions, as their leaders report it.
namespace millrace::cli {

class CompactionView {
 public:
  /// Queries the leaders of these topics' partitions. The view is empty if the cluster does not
  /// report compaction progress.
  CompactionView(Client& client, const kafka::MetadataResponse& metadata,
                 const std::set<std::string>& topics);

  /// Fills in compaction_fields() of one partition.
  void add_to(Json& partition, const std::string& topic) const;
  /// Returns the lines to print below the table.
  [[nodiscard]] std::vector<std::string> lines(const std::string& topic) const;

 private:
  struct State {
    Offset end;
    int dirty_percent = 0;
    std::string error;
  };
  void take(const kafka::DescribeLogDirsResponse::DescribeLogDirsResult& directory);

  std::map<std::pair<std::string, int>, State> states_;
};

std::vector<Field> compaction_fields();

}  // namespace millrace::cli
