#include "broker/mirror/partition_promotion.h"

#include <fmt/format.h>

#include "broker/mirror/mirror_limits.h"
#include "broker/planted.h"

namespace millrace::broker {

bool PartitionPromotion::on_source_end(const SourceEnd& end, const CopiedLog& log,
                                       const std::string& name) {
  if (source_end_ && end.offset > *source_end_) {
    growth_ = fmt::format("the source still takes writes: {} has grown from offset {} to {}", name,
                          source_end_->value(), end.offset.value());
    return true;
  }
  if (source_end_ != end.offset) quiet_since_ = end.received_at;
  source_end_ = end.offset;
  if (sealed_end_) return false;
  waits_for_ = find_obstacle(end, log);
  if (!waits_for_.empty()) return false;
  sealed_end_ = end.offset;
  return true;
}

std::string PartitionPromotion::find_obstacle(const SourceEnd& end, const CopiedLog& log) const {
  if (!end.has_all_partitions) return "new partitions of the source";
  if (end.offset > log.end()) return fmt::format("{} more offsets", end.offset - log.end());
  if (!log.is_committed()) return "its replicas";
  const auto& open = log.replica()->log->producers().open_transactions();
  if (!open.empty()) {
    return fmt::format("the end of the transaction that producer {} has open from offset {}{}",
                       open.begin()->second.value(), open.begin()->first.value(),
                       end.may_lack_tombstones
                           ? "; if the source has compacted its marker away, only --force ends it"
                           : "");
  }
  if (end.may_lack_tombstones && !end.accepts_loss)
    return "--accept-loss, because it may lack tombstones";
  if (end.requested_at - quiet_since_ < kPromotionQuietTime)
    return fmt::format("{} s without a write at the source", kPromotionQuietTime.count());
  return "";
}

void PartitionPromotion::force(CopiedLog& log) {
  if (sealed_end_) return;
  waits_for_ = "its replicas";
  if (!log.is_committed()) return;
  // The source may have records at the offsets that the abort markers take.
  if (!end_before_markers_) end_before_markers_ = log.end();
  if (!planted(Bug::kForceLeavesTransactionOpen) && log.abort_open_transactions()) return;
  waits_for_.clear();
  sealed_end_ = end_before_markers_;
}

}  // namespace millrace::broker
