#pragma once

#include "storage/log/log.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

inline constexpr std::size_t kBlocksPerObject = 32;

/// The records for one data object. A value, like a ReadPlan.
struct UploadPlan {
  std::string name;
  std::size_t object_bytes = 0;  // the object ends with the block that reaches this size
  TierEndState previous{};       // at the first offset
  TimestampMs now = kNoTimestamp;
  std::uint64_t position = 0;  // in a shared object
  // Set by plan_upload():
  std::vector<ReadPlan> reads{};
  std::vector<AbortedTransaction> aborted{};
  std::vector<ProducerId> unexpired_producers{};  // sorted
  std::uint32_t producers_max = 1;
};

/// Completes the plan with records from [from, limit). Requires: from < limit, and every
/// transaction below `limit` is decided. Errors: those of Log::plan_read().
Result<UploadPlan> plan_upload(Log& log, Offset from, Offset limit, UploadPlan plan);

/// Makes the plan treat the log's open transactions as aborted, so that its limit may lie above the
/// last stable offset.
void abort_open_transactions(const Log& log, UploadPlan& plan);

struct DataObject {
  TierEntry entry;  // of its footer
  BytesChain body;
  TierEndState end_state;
};

/// Waits for the disk. Errors: those of read_now(), and kCorrupt for an invalid `previous` state.
Result<DataObject> build_data_object(FileSystem& files, const UploadPlan& plan);

}  // namespace millrace::storage
