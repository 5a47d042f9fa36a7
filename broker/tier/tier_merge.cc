#include "broker/tier/tier_merge.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "broker/planted.h"

namespace millrace::broker {

namespace {

constexpr long kMergesPerShardMax = 2;
constexpr std::size_t kRequestsPerMergeMax = 4;

}  // namespace

/// A shared object cannot be swept before the floor has passed it anyway, so a merge within that
/// time delays no deletion. The partitions differ, so that they do not all merge in one round.
std::int64_t TierMerge::period_rounds() const {
  const std::int64_t third = context_.sweep_rounds / 3;
  const std::int64_t spread =
      std::int64_t{crc32c(replica_.id.topic_id.uuid().bytes())} + replica_.id.partition.value();
  return std::max<std::int64_t>(1, third + spread % (third + 1));
}

/// The rounds of another store are unrelated.
std::int64_t TierMerge::due_round_of(const storage::TierEntry& footer) const {
  const auto name = storage::parse_object_name(footer.name);
  return name && footer.name.starts_with(context_.store().to_string())
             ? name->round + period_rounds()
             : 0;
}

std::optional<TierMerge::Choice> TierMerge::choose(
    std::span<const storage::TierEntry> entries) const {
  if (entries.empty() || !context_.has_shared_tiers() || !context_.shard.config.tier)
    return std::nullopt;
  std::optional<Choice> truncation;
  if (entries.front().begin < replica_.tier.state->start && !entries.front().is_shared())
    truncation = {entries.first(1),
                  std::max(next_truncation_round_, due_round_of(entries.front()))};
  const auto first = std::ranges::find_if(entries, &storage::TierEntry::is_shared);
  if (first == entries.end()) return truncation;
  auto last = first;
  const std::size_t object_bytes = context_.shard.config.tier->object_bytes;
  for (std::uint64_t bytes = 0; last != entries.end() && last->is_shared() && bytes < object_bytes;
       ++last)
    bytes += last->record_bytes;
  const bool may_grow = last == entries.end() && std::cmp_less(last - first, kSharedEntriesMax);
  const Choice merge{{first, last}, may_grow ? due_round_of(*first) : 0};
  return truncation && truncation->due_round < merge.due_round ? truncation : merge;
}

void TierMerge::on_entries(std::span<const storage::TierEntry> entries) {
  version_ = replica_.tier.state->version;
  const auto choice = choose(entries);
  due_round_ = choice ? std::optional(choice->due_round) : std::nullopt;
}

void TierMerge::advance() {
  if (progress_ &&
      (progress_->store != context_.store() || progress_->round < context_.backup_status().floor))
    progress_.reset();
}

bool TierMerge::is_due() const {
  return !progress_ && due_round_ && version_ == replica_.tier.state->version &&
         std::max(*due_round_, retry_round_) <= context_.backup_status().round &&
         context_.merge_turns.use_count() <= kMergesPerShardMax &&
         context_.now() >= replica_.awaits_deletion_until && !planted(Bug::kSharedNotMerged);
}

void TierMerge::start() {
  const controller::TierState& state = *replica_.tier.state;
  const auto entries = context_.reader.live_entries(replica_.id, state);
  if (!entries) {
    if (!is_pending(entries.error())) on_failure(entries.error());
    return;
  }
  const auto choice = choose(*entries);
  if (!choice) return due_round_.reset();
  const TierMemory& memory = *context_.shard.config.tier;
  const std::int64_t round = context_.backup_status().round;
  const storage::TierEntry all = storage::summarize(storage::TierPart::kFooter, choice->footers);
  storage::MergePlan plan{context_.names(storage::partition_prefix(context_.store(), replica_.id))
                              .next(all.kind, std::max(all.begin, state.start).value()),
                          {choice->footers.begin(), choice->footers.end()},
                          std::vector<SharedBytes>(choice->footers.size()),
                          state.start,
                          memory.object_bytes / storage::kBlocksPerObject};
  progress_ = Progress{std::move(plan), context_.store(), round, context_.merge_turns,
                       std::make_shared<MemoryCharge>(memory.uploads, 3 * all.record_bytes)};
  request_records();
}

void TierMerge::request_records() {
  Progress& progress = *progress_;
  const std::size_t count = progress.plan.footers.size();
  if (progress.received == count) return build();
  while (progress.requested < std::min(count, progress.received + kRequestsPerMergeMax)) {
    const std::size_t number = progress.requested++;
    context_.io.send(
        progress.scope, storage::request_for_records(progress.plan.footers[number]),
        [this, number, charge = progress.charge](const Result<storage::ObjectResponse>& response) {
          if (!response) return on_failure(response.error());
          progress_->plan.stored[number] = response->body;
          ++progress_->received;
          request_records();
        });
  }
}

void TierMerge::build() {
  auto work = [plan = progress_->plan](storage::FileSystem& /*files*/) {
    return storage::build_merged_object(plan);
  };
  progress_->plan.stored.clear();
  context_.io.compute(progress_->scope, /*is_background=*/true, std::move(work),
                      [this, charge = progress_->charge](Result<storage::DataObject> object) {
                        object ? put(std::move(*object)) : on_failure(object.error());
                      });
}

void TierMerge::put(storage::DataObject object) {
  progress_->charge->resize(object.body.size());
  context_.shard.config.tier->copy_rate->charge(object.body.size(), context_.now());
  auto done = [this, entry = object.entry,
               charge = std::move(progress_->charge)](const auto& response) {
    if (!response) return on_failure(response.error());
    progress_->merged = entry;
    progress_->turn.reset();
    context_.io.wake(replica_.id);
  };
  context_.io.send(progress_->scope,
                   {storage::ObjectOperation::kPut, object.entry.name, std::move(object.body)},
                   std::move(done));
}

Result<bool> TierMerge::apply_to(storage::TierIndex& index) {
  const storage::TierEntry replaced = progress_->plan.footers.back();
  std::vector<storage::TierEntry> entries = index.entries;
  if (std::ranges::count(entries, replaced) == 0 && !replica_.tier.state->is_empty()) {
    ASSIGN_OR_RETURN(entries, context_.reader.live_entries(replica_.id, *replica_.tier.state));
  }
  storage::TierEntry merged = *std::exchange(progress_, std::nullopt)->merged;
  const auto last = std::ranges::find(entries, replaced);
  if (last == entries.end() || merged.end <= replica_.tier.state->start) return false;
  if (!replaced.is_shared())
    next_truncation_round_ = context_.backup_status().round + period_rounds();
  const auto first = std::ranges::upper_bound(entries, merged.begin, {}, &storage::TierEntry::end);
  *last = std::move(merged);
  entries.erase(first, last);
  index.entries = std::move(entries);
  return true;
}

void TierMerge::on_failure(const Error& error) {
  context_.io.report("uploaded records cannot be merged, so deleted records may stay in the bucket",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  retry_round_ = context_.backup_status().round + 1;
  progress_.reset();
}

}  // namespace millrace::broker
