#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "broker/partition/local_replica.h"
#include "broker/partition/messages.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// The watches, from any shard, on the partitions of this shard. They let a fetch session skip the
/// partitions that have not changed (docs/decisions/0052-a-fetch-reads-what-has-changed.md). The
/// requesting shards limit their number, with their fetch sessions and waiting fetches. Owned by
/// the PartitionHost.
class Watches {
  struct Watch;

 public:
  /// The watches on one partition. It has to be empty when the partition is destroyed, which
  /// on_change() ensures.
  class List {
    friend class Watches;

    /// What a fetch at the end of the log returns, beside what the metadata and the lease decide.
    struct Offsets {
      Offset high_watermark = kNoOffset;
      Offset last_stable_offset = kNoOffset;
      Offset log_start = kNoOffset;
      Offset lowest_fetch_offset = kNoOffset;
      bool is_corrupt = false;

      static Offsets of(const LocalReplica& replica);
      friend bool operator==(const Offsets&, const Offsets&) = default;
    };

    std::vector<Watch*> watches_;
    Offsets reported_;  // valid while there are watches
  };

  /// Adds a watch on `replica`, whose list is `list`, in place of one with this address and slot.
  /// See WatchFired for `bytes`.
  void add(ReplyAddress reply_to, std::uint32_t slot, std::uint64_t bytes, List& list,
           const LocalReplica& replica);
  void cancel(ReplyAddress reply_to);

  /// To be called after every event of a partition. Fires its watches if fetches see a difference.
  void after(List& list, const LocalReplica& replica, const PartitionChanges& changes);
  /// Fires and removes all watches of the list.
  void on_change(List& list) { fire(list, WatchFired::kAnyChange); }
  /// Sends one WatchFired to each address whose watches have fired since the last call.
  void send_fired(ShardOutput& output);

  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  struct Key {
    std::pair<std::uint64_t, ShardIndex> address;  // the token and shard of a ReplyAddress
    std::uint32_t slot = 0;

    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Watch {
    std::map<Key, Watch>::iterator entry;
    List* list = nullptr;
    std::size_t position = 0;  // in the list
    std::uint64_t bytes_left = 1;
  };

  void fire(List& list, std::uint64_t bytes);
  static void unlink(Watch& watch);

  std::map<Key, Watch> watches_;
  std::vector<std::pair<Key, std::uint64_t>> fired_;  // with the bytes of each change
};

}  // namespace millrace::broker
