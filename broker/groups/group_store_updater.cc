#include "broker/groups/group_store_updater.h"

#include <algorithm>

#include "broker/coordination/log_reading.h"
#include "broker/limits.h"

namespace millrace::broker {
namespace {

/// How often the updater reads the store's end offset for an idle partition. Without this check,
/// the updater would not notice that the store was recreated and has lost the partition.
constexpr std::chrono::seconds kEndCheckInterval{10};

}  // namespace

void GroupStoreUpdater::on_hosted(const std::set<TopicPartitionId>& hosted) {
  std::erase_if(partitions_, [&](const auto& each) {
    const bool is_gone = !hosted.contains(each.first);
    if (is_gone)
      output_.group_store_jobs.push_back({tokens_.next(), each.first, GroupStoreJob::Erase()});
    return is_gone;
  });
  for (const TopicPartitionId& id : hosted) partitions_.try_emplace(id);
}

void GroupStoreUpdater::on_tick(MonotonicTime now) {
  for (auto& [id, state] : partitions_) {
    if (state.is_busy || state.next > now) continue;
    if (state.stored && state.next_end_check > now) {
      fetch(id, state);
    } else {
      run(id, state, GroupStoreJob::ReadEnd());
    }
  }
}

std::uint64_t GroupStoreUpdater::begin_request(const TopicPartitionId& id, PartitionState& state) {
  const std::uint64_t token = tokens_.next();
  in_flight_[token] = id;
  state.is_busy = true;
  return token;
}

void GroupStoreUpdater::run(const TopicPartitionId& id, PartitionState& state,
                            decltype(GroupStoreJob::work) work) {
  output_.group_store_jobs.push_back({begin_request(id, state), id, std::move(work)});
}

void GroupStoreUpdater::fetch(const TopicPartitionId& id, PartitionState& state) {
  ShardFetchRequest request =
      fetch_after({self_, begin_request(id, state)}, id, kNoLeaderEpoch, *state.stored);
  request.from_follower = true;
  request.read_committed = true;
  output_.send(self_, std::move(request));
}

/// Marks the fetch or job with this token as finished, sets `id` to its partition, and returns the
/// partition's state. Returns null if this node no longer has a replica of the partition.
GroupStoreUpdater::PartitionState* GroupStoreUpdater::finish_request(std::uint64_t token,
                                                                     TopicPartitionId& id) {
  const auto known = in_flight_.extract(token);
  if (known.empty()) return nullptr;
  id = known.mapped();
  const auto found = partitions_.find(id);
  if (found == partitions_.end()) return nullptr;
  found->second.is_busy = false;
  return &found->second;
}

void GroupStoreUpdater::on(const ShardFetchResponse& response, MonotonicTime now) {
  TopicPartitionId id;
  PartitionState* const state = finish_request(response.token, id);
  if (state == nullptr || !state->stored) return;
  const PartitionFetchResult& part = response.parts.front();
  state->next = now + kGroupStoreUpdateInterval;
  const bool begins_too_late =
      !part.error && state->stored->epoch == kNoLeaderEpoch && part.log_start < state->stored->end;
  if (must_read_from_start(part, state->stored->end, state->purged_end) || begins_too_late) {
    state->stored.reset();
    state->begin = std::max(Offset(0), part.log_start);
    return run(id, *state, GroupStoreJob::Erase());
  }
  if (part.error || part.records.empty()) return;
  if (part.has_more) state->next = now;
  run(id, *state, GroupStoreJob::Apply{*state->stored, part.records, part.aborted});
}

void GroupStoreUpdater::on(const GroupStoreDone& done, MonotonicTime now) {
  TopicPartitionId id;
  PartitionState* const state = finish_request(done.token, id);
  if (state == nullptr) return;
  if (done.error) {
    state->stored.reset();
    state->next = now + kGroupStoreRetry;
  } else {
    state->next_end_check = now + kEndCheckInterval;
    state->stored = done.stored;
    if (done.stored == StoredEnd()) state->stored->end = state->begin;
  }
}

}  // namespace millrace::broker
