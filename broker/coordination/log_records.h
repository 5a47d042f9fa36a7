#pragma once

#include <functional>
#include <optional>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/batch_header.h"

/// The records of an internal topic, as its coordinators write and read them.
namespace millrace::broker {

/// A key and its value. A record without a value is a tombstone.
struct KeyedRecord {
  SharedBytes key;
  std::optional<SharedBytes> value;
};

/// How far a partition's log has been read: all records below `end`. `epoch` is the leader epoch of
/// the last batch, or kNoLeaderEpoch if no batch has been read.
struct StoredEnd {
  Offset end{0};
  LeaderEpoch epoch = kNoLeaderEpoch;
  friend bool operator==(const StoredEnd&, const StoredEnd&) = default;
};

using VisitBatch = std::function<Status(const kafka::BatchHeader& header, ByteView batch)>;
/// Calls `visit` for each batch, in order, and stops at the first error. Returns the end offset of
/// the last batch, at least `from`, and its leader epoch.
Result<StoredEnd> visit_batches(const BytesChain& batches, Offset from, const VisitBatch& visit);

using VisitRecord = std::function<void(ByteView key, std::optional<ByteView> value)>;
/// Calls `visit(key, value)` for each record at or after `from`, in order. Skips control records
/// and records without a key.
Status visit_records(const kafka::BatchHeader& header, ByteView batch, Offset from,
                     const VisitRecord& visit);
Result<StoredEnd> visit_records(const BytesChain& batches, Offset from, const VisitRecord& visit);

}  // namespace millrace::broker
