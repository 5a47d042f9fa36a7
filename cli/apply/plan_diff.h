#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/apply/apply_plan.h"

namespace millrace::cli {

/// One line of a plan, for people and for scripts.
struct DiffRow {
  std::string action;  // create, update or delete
  std::string kind;    // topic, acl or quota
  std::string name;
  std::optional<std::string> key{};  // nothing: the row is about the whole topic or ACL
  std::optional<std::string> before{};
  std::optional<std::string> after{};
  std::optional<std::string> warning{};
  bool deletes_records = false;

  friend bool operator==(const DiffRow&, const DiffRow&) = default;
};

std::vector<DiffRow> diff_rows(const ApplyPlan& plan);
std::string diff_text(const std::vector<DiffRow>& rows);
/// "2 topics, 1 ACL"
std::string diff_summary(const ApplyPlan& plan);

}  // namespace millrace::cli
