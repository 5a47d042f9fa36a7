#include "broker/groups/group_store_updater.h"

#include <algorithm>

#include "broker/coordination/log_reading.h"
#include "broker/limits.h"

namespace millrace::broker {
namespace {

/// How long a store that was made anew may lack a partition to which nothing is written.
constexpr std::chrono::seconds kLookInterval{10};

}  // namespace

void GroupStoreUpdater::on_hosted(const std::set<TopicPartitionId>& hosted) {
  std::erase_if(kept_, [&](const auto& each) {
    const bool is_gone = !hosted.contains(each.first);
    if (is_gone)
      output_.group_store_jobs.push_back({tokens_.next(), each.first, GroupStoreJob::Forget()});
    return is_gone;
  });
  for (const TopicPartitionId& id : hosted) kept_.try_emplace(id);
}

void GroupStoreUpdater::on_tick(MonotonicTime now) {
  for (auto& [id, kept] : kept_) {
    if (kept.is_busy || kept.next > now) continue;
    if (kept.stored && kept.look_next > now) {
      fetch(id, kept);
    } else {
      run(id, kept, GroupStoreJob::Look());
    }
  }
}

std::uint64_t GroupStoreUpdater::ask_about(const TopicPartitionId& id, Kept& kept) {
  const std::uint64_t token = tokens_.next();
  asked_[token] = id;
  kept.is_busy = true;
  return token;
}

void GroupStoreUpdater::run(const TopicPartitionId& id, Kept& kept,
                            decltype(GroupStoreJob::work) work) {
  output_.group_store_jobs.push_back({ask_about(id, kept), id, std::move(work)});
}

void GroupStoreUpdater::fetch(const TopicPartitionId& id, Kept& kept) {
  ShardFetchRequest ask =
      fetch_after({self_, ask_about(id, kept)}, id, kNoLeaderEpoch, *kept.stored);
  ask.from_follower = true;
  ask.read_committed = true;
  output_.send(self_, std::move(ask));
}

/// Null when the partition has left this node since.
GroupStoreUpdater::Kept* GroupStoreUpdater::asked_by(std::uint64_t token, TopicPartitionId& id) {
  const auto known = asked_.extract(token);
  if (known.empty()) return nullptr;
  id = known.mapped();
  const auto found = kept_.find(id);
  if (found == kept_.end()) return nullptr;
  found->second.is_busy = false;
  return &found->second;
}

void GroupStoreUpdater::on(const ShardFetchResponse& answer, MonotonicTime now) {
  TopicPartitionId id;
  Kept* const kept = asked_by(answer.token, id);
  if (kept == nullptr || !kept->stored) return;
  const PartitionFetchResult& part = answer.parts.front();
  kept->next = now + kGroupStoreUpdateInterval;
  const bool begins_too_late =
      !part.error && kept->stored->epoch == kNoLeaderEpoch && part.log_start < kept->stored->end;
  if (must_read_from_start(part, kept->stored->end, kept->purged_end) || begins_too_late) {
    kept->stored.reset();
    kept->begin = std::max(Offset(0), part.log_start);
    return run(id, *kept, GroupStoreJob::Forget());
  }
  if (part.error || part.records.empty()) return;
  if (part.has_more) kept->next = now;
  run(id, *kept, GroupStoreJob::Apply{*kept->stored, part.records, part.aborted});
}

void GroupStoreUpdater::on(const GroupStoreDone& done, MonotonicTime now) {
  TopicPartitionId id;
  Kept* const kept = asked_by(done.token, id);
  if (kept == nullptr) return;
  if (done.error) {
    kept->stored.reset();
    kept->next = now + kGroupStoreRetry;
  } else {
    kept->look_next = now + kLookInterval;
    kept->stored = done.stored;
    if (done.stored == StoredEnd()) kept->stored->end = kept->begin;
  }
}

}  // namespace millrace::broker
