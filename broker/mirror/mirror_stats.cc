#include "broker/mirror/mirror_stats.h"

#include <algorithm>

#include "base/utf8.h"
#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

void GroupCopyStats::raise_state(GroupCopyState to, std::string why) {
  if (to <= state) return;
  state = to;
  detail = std::move(why);
}

void add_finding(std::vector<std::string>& findings, const std::string& text) {
  if (findings.size() >= kMirrorProblemsMax) return;
  std::string valid = as_utf8(text);
  if (std::ranges::count(findings, valid) == 0) findings.push_back(std::move(valid));
}

}  // namespace millrace::broker
