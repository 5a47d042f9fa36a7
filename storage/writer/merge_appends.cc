#include "storage/writer/merge_appends.h"

#include <absl/container/flat_hash_map.h>

namespace millrace::storage {
namespace {

bool can_merge(const AppendOp& first, const AppendOp& next) {
  return next.log == first.log && next.segment == first.segment &&
         next.position == first.position + first.bytes.size() &&
         next.durability == first.durability &&
         first.bytes.size() + next.bytes.size() <= kMergedAppendBytesMax;
}

void merge_into(AppendOp& first, AppendOp next) {
  first.bytes.append(std::move(next.bytes));
  first.sums.insert(first.sums.end(), next.sums.begin(), next.sums.end());
  first.end_offset = next.end_offset;
  first.epoch = next.epoch;
  first.is_write_awaited = true;  // a busy follower returns credit for what is written
}

}  // namespace

std::vector<WriteOp> merge_appends(std::vector<WriteOp> ops) {
  if (ops.size() < 2) return ops;
  std::vector<WriteOp> merged;
  merged.reserve(ops.size());  // so the pointers below stay valid
  absl::flat_hash_map<TopicPartitionId, AppendOp*> last_append_by_log;  // never iterated
  last_append_by_log.reserve(ops.size());
  for (WriteOp& op : ops) {
    if (std::holds_alternative<NoteHighWatermarkOp>(op)) {
      merged.push_back(std::move(op));
      continue;
    }
    AppendOp*& last =
        last_append_by_log[std::visit([](const auto& each) { return each.log.id; }, op)];
    auto* const append = std::get_if<AppendOp>(&op);
    if (append != nullptr && last != nullptr && can_merge(*last, *append)) {
      merge_into(*last, std::move(*append));
    } else {
      last = std::get_if<AppendOp>(&merged.emplace_back(std::move(op)));
    }
  }
  return merged;
}

}  // namespace millrace::storage
