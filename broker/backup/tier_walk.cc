#include "broker/backup/tier_walk.h"

#include "storage/tier/index_codec.h"
#include "storage/tier/tier_block.h"

namespace millrace::broker {

namespace {

constexpr std::size_t kBlocksPerCheckedRead = 2;
constexpr std::size_t kVisitedPartsMax = 16'384;

/// Blocks give an index without entries.
Result<storage::TierIndex> decode_parts(const SharedBytes& body,
                                        const std::vector<storage::TierEntry>& entries) {
  if (entries.front().kind != storage::TierPart::kBlock)
    return storage::decode_index(body, entries.front());
  for (const storage::TierEntry& entry : entries)
    RETURN_IF_ERROR(storage::decode_block(
        body.slice(entry.position - entries.front().position, entry.stored_bytes), entry));
  return storage::TierIndex();
}

}  // namespace

void TierWalk::run(std::vector<std::size_t> numbers, Visitor visitor) {
  waiting_roots_ = std::move(numbers);
  visitor_ = std::move(visitor);
  visited_order_.clear();
  visited_.clear();
  advance();
}

void TierWalk::advance() {
  while (in_flight_ < kJobRequestsMax && !io_.outcome() &&
         !(stack_.empty() && waiting_roots_.empty())) {
    if (stack_.empty()) {
      stack_.push_back({waiting_roots_.back(), {roots_[waiting_roots_.back()].manifest}});
      waiting_roots_.pop_back();
    }
    const Read read = std::move(stack_.back());
    stack_.pop_back();
    if (!is_repeat(read)) begin(read);
  }
  if (in_flight_ == 0 && !io_.outcome()) std::exchange(visitor_.done, nullptr)();
}

bool TierWalk::is_repeat(const Read& read) {
  const storage::TierEntry& part = read.entries.front();
  if (!visitor_.skips_repeats) return false;
  const auto [added, is_new] = visited_.emplace(
      part.name, part.position, std::max(part.begin, roots_[read.root].manifest.begin));
  if (!is_new) return true;
  visited_order_.push_back(added);
  if (visited_order_.size() > kVisitedPartsMax) {
    visited_.erase(visited_order_.front());
    visited_order_.pop_front();
  }
  return false;
}

void TierWalk::begin(const Read& read) {
  const storage::TierEntry& first = read.entries.front();
  if (first.kind != storage::TierPart::kBlock) visitor_.on_object(read.root, first);
  storage::ObjectRequest request{.name = first.name, .position = first.position};
  for (const storage::TierEntry& entry : read.entries) request.bytes += entry.stored_bytes;
  ++in_flight_;
  io_.read(
      std::move(request),
      [entries = read.entries](const SharedBytes& body) { return decode_parts(body, entries); },
      [this, root = read.root](const Result<storage::TierIndex>& index) {
        --in_flight_;
        index ? on_index(root, *index) : visitor_.on_error(root, index.error());
        advance();
      });
}

void TierWalk::on_index(std::size_t root, const storage::TierIndex& index) {
  for (std::span rest = index.entries_from(roots_[root].manifest.begin); !rest.empty();) {
    const storage::TierPart kind = rest.front().kind;
    const std::span next = rest.first(
        kind == storage::TierPart::kBlock ? std::min(rest.size(), kBlocksPerCheckedRead) : 1);
    if (kind == storage::TierPart::kFooter && !visitor_.reads_records) {
      visitor_.on_object(root, next.front());
    } else {
      stack_.push_back({root, {next.begin(), next.end()}});
    }
    rest = rest.subspan(next.size());
  }
}

}  // namespace millrace::broker
