#include "storage/log/replicated_run.h"

#include <fmt/format.h>

namespace millrace::storage {

namespace {

/// Whether the batch may follow a record of `epoch` that ends before `end`.
Status check_order(const kafka::BatchHeader& header, Offset end, LeaderEpoch epoch) {
  const Offset base = header.base_offset;
  if (base < end) {
    return fail(ErrorCode::kOffsetOutOfRange,
                fmt::format("a batch from the leader begins at offset {}, and the log ends at {}",
                            base.value(), end.value()));
  }
  if (header.last_offset() - end > kOffsetGapMax) {
    return fail(
        ErrorCode::kUnsupported,
        fmt::format("offsets {} to {} are missing before a batch from the leader: more than "
                    "one segment can skip",
                    end.value(), base.value() - 1));
  }
  if (header.leader_epoch < epoch || header.leader_epoch < LeaderEpoch(0)) {
    return fail(ErrorCode::kFencedLeaderEpoch,
                fmt::format("the batch at offset {} has leader epoch {} and follows epoch {}",
                            base.value(), header.leader_epoch.value(), epoch.value()));
  }
  return {};
}

}  // namespace

Result<ReplicatedBatches> check_replicated_run(ByteView run, Offset log_end,
                                               LeaderEpoch last_epoch) {
  ReplicatedBatches batches;
  for (std::size_t position = 0; position < run.size();) {
    const ByteView rest = run.subspan(position);
    ASSIGN_OR_RETURN(const auto header, kafka::parse_batch_header(rest));
    RETURN_IF_ERROR(check_order(header, log_end, last_epoch));
    if (!kafka::batch_crc_holds(header, rest)) {
      return fail(ErrorCode::kCorruptMessage,
                  fmt::format("the batch from the leader at offset {} does not match its CRC-32C",
                              header.base_offset.value()));
    }
    batches.push_back({header, position});
    position += header.total_bytes();
    log_end = header.end_offset();
    last_epoch = header.leader_epoch;
  }
  return batches;
}

}  // namespace millrace::storage
