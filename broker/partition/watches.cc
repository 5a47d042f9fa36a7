#include "broker/partition/watches.h"

#include <algorithm>

#include "broker/planted.h"

namespace millrace::broker {

Watches::List::Offsets Watches::List::Offsets::of(const LocalReplica& replica) {
  if (!replica.has_usable_log()) return {};
  if (planted(Bug::kLogStartNotWatched))
    return {replica.high_watermark, replica.last_stable_offset()};
  return {replica.high_watermark, replica.last_stable_offset(), replica.log_start(),
          replica.lowest_fetch_offset(), replica.is_offline()};
}

void Watches::add(ReplyAddress reply_to, std::uint32_t slot, std::uint64_t bytes, List& list,
                  const LocalReplica& replica) {
  const auto [entry, is_new] = watches_.try_emplace(Key{{reply_to.token, reply_to.shard}, slot});
  Watch& watch = entry->second;
  if (!is_new) unlink(watch);
  if (list.watches_.empty()) list.reported_ = List::Offsets::of(replica);
  watch = {entry, &list, list.watches_.size(), bytes};
  list.watches_.push_back(&watch);
}

void Watches::cancel(ReplyAddress reply_to) {
  const Key first{{reply_to.token, reply_to.shard}};
  auto entry = watches_.lower_bound(first);
  while (entry != watches_.end() && entry->first.address == first.address) {
    unlink(entry->second);
    entry = watches_.erase(entry);
  }
}

/// The last watch of the list takes the place of this one.
void Watches::unlink(Watch& watch) {
  std::vector<Watch*>& watches = watch.list->watches_;
  watches.back()->position = watch.position;
  watches[watch.position] = watches.back();
  watches.pop_back();
}

void Watches::after(List& list, const LocalReplica& replica, const PartitionChanges& changes) {
  if (list.watches_.empty()) return;
  const List::Offsets offsets = List::Offsets::of(replica);
  const bool has_moved = std::exchange(list.reported_, offsets) != offsets;
  if (changes.has_new_leader_epoch || changes.has_ended_transaction) {
    on_change(list);
  } else if (changes.committed_bytes > 0) {
    fire(list, changes.committed_bytes);
  } else if (has_moved) {
    on_change(list);
  }
}

void Watches::fire(List& list, std::uint64_t bytes) {
  for (std::size_t position = list.watches_.size(); position-- > 0;) {
    Watch& watch = *list.watches_[position];
    fired_.emplace_back(watch.entry->first, bytes);
    if (watch.bytes_left > bytes) {
      watch.bytes_left -= bytes;
    } else {
      unlink(watch);
      watches_.erase(watch.entry);
    }
  }
}

void Watches::send_fired(ShardOutput& output) {
  if (fired_.empty()) return;
  std::sort(fired_.begin(), fired_.end());
  for (auto next = fired_.begin(); next != fired_.end();) {
    const auto address = next->first.address;
    WatchFired message{address.first};
    for (; next != fired_.end() && next->first.address == address; ++next)
      message.changes.push_back({next->first.slot, next->second});
    output.send(address.second, std::move(message));
  }
  fired_.clear();
}

}  // namespace millrace::broker
