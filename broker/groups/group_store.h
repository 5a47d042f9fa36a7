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

/// What a node keeps of the partitions of __consumer_offsets beside their logs: the last record of
/// each key, so that a coordinator need not read the whole log. Layout:
/// docs/formats/group_store.md.
namespace millrace::broker {

/// Work for whoever has the store; it blocks. Answered by GroupStoreDone, in order.
struct GroupStoreJob {
  struct Look {};  // how far is it?
  struct Load {};  // ... and what is there?
  /// Whole batches, committed, that follow `after` in the log. An empty store takes them from any
  /// `after` without an epoch. One that ends elsewhere, because it was made anew meanwhile, changes
  /// nothing and answers its own end: a gap could not be seen later.
  struct Apply {
    StoredEnd after;
    BytesChain batches;
    std::vector<storage::AbortedTransaction> aborted{};  // their batches are left out
  };
  struct Forget {};
  std::uint64_t token = 0;
  TopicPartitionId id;
  std::variant<Look, Load, Apply, Forget> work;
};
struct GroupStoreDone {
  std::uint64_t token = 0;
  std::optional<Error> error;
  /// The error is one of the store, not of the job: it may have lost what it had, and has to be
  /// made anew from the logs.
  [[nodiscard]] bool is_store_broken() const;
  StoredEnd stored;
  std::vector<std::pair<SharedBytes, SharedBytes>> records;  // of Load: keys and values
};

GroupStoreDone run_store_job(storage::KeyValueStore& store, const GroupStoreJob& job);

}  // namespace millrace::broker
