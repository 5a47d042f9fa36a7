#pragma once

#include <iosfwd>
#include <set>
#include <string>
#include <vector>

#include "cli/aws/stack.h"

namespace millrace::cli {

/// Follows one operation on a stack through its events, and prints those of the nodes to
/// `progress`.
class StackProgress {
 public:
  StackProgress(const AwsCli& aws, std::ostream& progress) : aws_(aws), progress_(progress) {}

  /// Call before an operation on an existing stack, to ignore the events of earlier operations.
  Answer<void> skip_events(const std::string& stack_id);
  /// Returns the stack once its operation has ended, with or without success.
  Answer<StackDescription> wait(const std::string& stack_id);
  /// Why resources failed; for a node also the boot step's last line in its console log.
  [[nodiscard]] std::vector<std::string> failures(const std::string& stack_name) const;

 private:
  /// Oldest first.
  Answer<std::vector<Json>> new_events(const std::string& stack_id);
  Answer<StackDescription> poll(const std::string& stack_id);

  const AwsCli& aws_;
  std::ostream& progress_;
  std::set<std::string> seen_event_ids_;
  std::vector<std::pair<std::string, std::string>> failures_;  // resource and reason
};

}  // namespace millrace::cli
