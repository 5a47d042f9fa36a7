#include "storage/compaction/compaction_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/checkpoint_file.h"

namespace millrace::storage {

namespace {

/// Passes within this fraction of delete.retention.ms are merged, which bounds how many are kept.
constexpr std::int64_t kTimesKept = 64;

}  // namespace

Offset CompactionState::purge_end(TimestampMs now, std::int64_t retention_ms) const {
  const auto first_young = std::find_if(
      passes.begin(), passes.end(), [&](const Pass& pass) { return now - pass.at < retention_ms; });
  return first_young == passes.begin() ? Offset(0) : std::prev(first_young)->end;
}

void CompactionState::add_pass(Offset end, TimestampMs now, std::int64_t retention_ms) {
  if (end <= compacted_end()) return;
  // A clock that was set back must not make a tombstone look older than it is.
  std::erase_if(passes, [&](const Pass& pass) { return pass.at > now; });
  const auto is_old = [&](const Pass& pass) { return now - pass.at >= retention_ms; };
  while (passes.size() > 1 && is_old(passes[1])) passes.erase(passes.begin());
  const bool is_close =
      passes.size() > 1 && now - passes[passes.size() - 2].at < retention_ms / kTimesKept;
  if (is_close) passes.pop_back();
  passes.push_back({end, now});
}

bool CompactionState::truncate_from_end(Offset end) {
  return std::erase_if(passes, [&](const Pass& pass) { return pass.end > end; }) > 0;
}

std::string format_compaction_state(const CompactionState& state) {
  NumberPairs pairs{{state.marks.reason_end.value(), state.marks.purged_end.value()}};
  for (const auto& pass : state.passes) pairs.emplace_back(pass.end.value(), pass.at.value());
  return format_number_pairs(pairs);
}

Result<CompactionState> parse_compaction_state(std::string_view text) {
  ASSIGN_OR_RETURN(const auto pairs, parse_number_pairs(text));
  if (pairs.empty()) return fail(ErrorCode::kCorrupt, "line 3: two offsets were expected");
  CompactionState state;
  state.marks = {Offset(pairs.front().first), Offset(pairs.front().second)};
  for (std::size_t i = 1; i < pairs.size(); ++i) {
    const CompactionState::Pass pass{Offset(pairs[i].first), TimestampMs(pairs[i].second)};
    if (pass.end <= state.compacted_end())
      return fail(ErrorCode::kCorrupt, fmt::format("line {}: offsets must increase", i + 3));
    state.passes.push_back(pass);
  }
  return state;
}

}  // namespace millrace::storage
