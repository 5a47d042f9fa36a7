#pragma once

#include <functional>
#include <optional>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/batch_header.h"

/// The records of an internal topic, as its coordinators write and read them.
namespace millrace::broker {

/// A key and its value; without a value the key is deleted.
struct KeyedRecord {
  SharedBytes key;
  std::optional<SharedBytes> value;
};

/// How far a partition's log has been read: everything below `end`, whose last batch is of `epoch`.
/// Without an epoch nothing of it has been read.
struct StoredEnd {
  Offset end{0};
  LeaderEpoch epoch = kNoLeaderEpoch;
  friend bool operator==(const StoredEnd&, const StoredEnd&) = default;
};

/// Calls `visit` for each batch, in order, until it fails. Returns the end of the last batch, at
/// least `from`, and its epoch.
using VisitBatch = std::function<Status(const kafka::BatchHeader& header, ByteView batch)>;
Result<StoredEnd> visit_batches(const BytesChain& batches, Offset from, const VisitBatch& visit);

/// Calls `visit(key, value)` for each record at or after `from`, in order; control records and
/// those without a key are passed over.
using VisitRecord = std::function<void(ByteView key, std::optional<ByteView> value)>;
Status visit_records(const kafka::BatchHeader& header, ByteView batch, Offset from,
                     const VisitRecord& visit);
Result<StoredEnd> visit_records(const BytesChain& batches, Offset from, const VisitRecord& visit);

}  // namespace millrace::broker
