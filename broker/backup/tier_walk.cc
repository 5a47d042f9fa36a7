#include "broker/backup/tier_walk.h"

#include <fmt/format.h>

#include "storage/tier/index_codec.h"
#include "storage/tier/tier_block.h"

namespace millrace::broker {

namespace {

constexpr std::size_t kBlocksPerCheckedRead = 2;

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

void TierWalk::add(const TopicId& topic, const controller::TierState& tier) {
  if (!tier.is_empty()) stack_.push_back({topic, tier.start, {manifest_entry(tier)}});
}

void TierWalk::run(Visitor visitor) {
  visitor_ = std::move(visitor);
  advance();
}

void TierWalk::advance() {
  while (!stack_.empty() && in_flight_ < kJobRequestsMax && !io_.outcome()) {
    const Read read = std::move(stack_.back());
    stack_.pop_back();
    begin(read);
  }
  if (in_flight_ == 0 && !io_.outcome()) std::exchange(visitor_.done, nullptr)();
}

void TierWalk::begin(const Read& read) {
  using enum storage::TierPart;
  const storage::TierEntry& first = read.entries.front();
  if (visitor_.skips_repeats && first.kind <= kPage &&
      !visited_.emplace(first.name, std::max(first.begin, read.start)).second)
    return;
  if (first.kind != kBlock) visitor_.on_object(read.topic, first);
  if (first.kind == kFooter && !visitor_.reads_records) return;
  storage::ObjectRequest request{.name = first.name, .position = first.position};
  for (const storage::TierEntry& entry : read.entries) request.bytes += entry.stored_bytes;
  ++in_flight_;
  io_.read(
      std::move(request),
      [entries = read.entries](const SharedBytes& body) { return decode_parts(body, entries); },
      [this, read](const Result<storage::TierIndex>& index) {
        --in_flight_;
        index ? on_index(read, *index) : visitor_.on_error(read.topic, index.error());
        advance();
      });
}

void TierWalk::on_index(const Read& read, const storage::TierIndex& index) {
  for (std::span rest = index.entries_from(read.start); !rest.empty();) {
    const std::span next = rest.first(rest.front().kind == storage::TierPart::kBlock
                                          ? std::min(rest.size(), kBlocksPerCheckedRead)
                                          : 1);
    stack_.push_back({read.topic, read.start, {next.begin(), next.end()}});
    rest = rest.subspan(next.size());
  }
}

void add_object(JobIo& io, storage::ObjectSet& objects, const std::string& name) {
  if (!objects.try_add(name))
    io.finish(fail(ErrorCode::kPolicyViolation,
                   fmt::format("the topics need more than {} objects; shorten their retention",
                               storage::ObjectSet::kNamesMax)));
}

void sort_objects(JobIo& io, const std::shared_ptr<storage::ObjectSet>& objects,
                  const JobIo::Done& done) {
  const auto sort = [objects] {
    objects->sort();
    return std::monostate();
  };
  io.compute(sort, [done](std::monostate /*result*/) { done(); });
}

}  // namespace millrace::broker
