#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "broker/coordination/log_records.h"
#include "storage/aborted_index.h"
#include "storage/key_value_store.h"

/// The group store: the last record of each key in the node's partitions of __consumer_offsets,
/// kept beside their logs so that a coordinator need not read the whole log. Layout:
/// docs/formats/group_store.md.
namespace millrace::broker {

/// A blocking operation for the thread that owns the store. Each job yields a GroupStoreDone, in
/// the order of the jobs.
struct GroupStoreJob {
  struct ReadEnd {};  // returns the partition's StoredEnd
  struct Load {};     // returns the StoredEnd and all records
  /// Applies whole, committed batches that follow position `after` in the log. An empty store
  /// accepts any `after` that has no leader epoch. If the store does not end at `after` (it was
  /// recreated meanwhile), the job changes nothing and returns the store's actual end, because a
  /// gap in the store could not be detected later.
  struct Apply {
    StoredEnd after;
    BytesChain batches;
    std::vector<storage::AbortedTransaction> aborted{};  // aborted batches are skipped
  };
  struct Erase {};  // deletes all that is stored for the partition
  std::uint64_t token = 0;
  TopicPartitionId id;
  std::variant<ReadEnd, Load, Apply, Erase> work;
};
struct GroupStoreDone {
  std::uint64_t token = 0;
  std::optional<Error> error;
  /// Returns whether the store itself has failed, and not just this job. The store may then have
  /// lost data, and has to be rebuilt from the logs.
  [[nodiscard]] bool is_store_broken() const;
  StoredEnd stored;
  std::vector<std::pair<SharedBytes, SharedBytes>> records;  // of Load: keys and values
};

GroupStoreDone run_store_job(storage::KeyValueStore& store, const GroupStoreJob& job);

}  // namespace millrace::broker
