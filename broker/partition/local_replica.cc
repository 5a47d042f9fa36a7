#include "broker/partition/local_replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/planted.h"
#include "broker/topic_traits.h"

namespace millrace::broker {

Error not_hosted_error() {
  return {ErrorCode::kNotLeaderOrFollower, "the partition is not on this node"};
}

Error high_watermark_not_current_error() {
  return {ErrorCode::kOffsetNotAvailable,
          "the new leader has not yet advanced its high watermark to the start of its epoch"};
}

std::uint64_t BatchSizes::remove_below(Offset end) {
  std::uint64_t bytes = 0;
  for (; !batches_.empty() && batches_.front().end_offset <= end; batches_.pop_front())
    bytes += batches_.front().bytes;
  total_ -= bytes;
  return bytes;
}

void BatchSizes::remove_above(Offset end) {
  std::erase_if(batches_, [&](const Batch& batch) {
    if (batch.end_offset > end) total_ -= batch.bytes;
    return batch.end_offset > end;
  });
}

bool LocalReplica::is_high_watermark_current() const {
  if (planted(Bug::kEndToldTooEarly)) return true;
  return high_watermark >= epoch_start;
}

Offset LocalReplica::acked_end() const {
  Offset end = log->config().durability == storage::Durability::kMemory ? log->written_end()
                                                                        : log->durable_end();
  if (planted(Bug::kAckedBeforeSync)) end = log->written_end();
  return log->corruption() ? std::min(end, log->corruption()->first_offset) : end;
}

Offset LocalReplica::log_start() const {
  return tier.state && !planted(Bug::kLocalStartShown) ? tier.state->start : log->log_start();
}

LeaderEpoch LocalReplica::epoch_at(Offset offset) const {
  if (offset >= log->log_start()) return log->epochs().epoch_at(offset);
  const bool is_known = !tier.summaries.empty() && offset < tier.summaries.back().end_offset;
  return is_known ? tier.epochs.epoch_at(offset) : kNoLeaderEpoch;
}

storage::LeaderEpochCache::EpochEnd LocalReplica::end_of_epoch(LeaderEpoch epoch) const {
  const bool is_remote = has_remote_records() && epoch < tier.epochs.latest();
  return (is_remote ? tier.epochs : log->epochs()).end_of(epoch, log->log_end());
}

Offset LocalReplica::last_stable_offset() const {
  if (planted(Bug::kOpenRead)) return high_watermark;
  return log ? log->last_stable_offset(high_watermark) : high_watermark;
}

Offset LocalReplica::skip_markers(Offset offset) const {
  return std::max(offset,
                  std::min(log->producers().markers().skip_forward(offset), high_watermark));
}

std::int64_t LocalReplica::markers_before(Offset end) const {
  return end - log->producers().markers().skip_backward(end);
}

Status LocalReplica::check_log() const {
  if (has_usable_log()) return {};
  return fail(ErrorCode::kStorageError,
              fmt::format("{}-{} has no usable log on this node{}", topic, id.partition.value(),
                          directory_error ? ": " + directory_error->message : ""));
}

Status LocalReplica::check_leader(LeaderEpoch epoch) const {
  if (epoch != kNoLeaderEpoch && epoch != leadership.leader_epoch) {
    return fail(
        epoch < leadership.leader_epoch ? ErrorCode::kFencedLeaderEpoch
                                        : ErrorCode::kUnknownLeaderEpoch,
        fmt::format("the request has leader epoch {}, but {}-{} is in epoch {}", epoch.value(),
                    topic, id.partition.value(), leadership.leader_epoch.value()));
  }
  if (!is_leader()) {
    return fail(
        ErrorCode::kNotLeaderOrFollower,
        fmt::format("node {} leads {}-{}", leadership.leader.value(), topic, id.partition.value()));
  }
  if (log && log->config().tier.is_restoring)
    return fail(ErrorCode::kNotLeaderOrFollower, fmt::format("topic {} is being restored", topic));
  if (must_restart_to_lead()) {
    return fail(
        ErrorCode::kNotLeaderOrFollower,
        fmt::format(
            "the leader of {}-{} lacks uploaded records, and is restarting its log from the bucket",
            topic, id.partition.value()));
  }
  return check_log();
}

bool LocalReplica::lacks_lease() const {
  return context.lease.may_be_replaced(context.node, leadership.replicas, leadership.isr,
                                       leadership.elr, leadership.min_insync_replicas);
}

Status LocalReplica::check_not_superseded() const {
  // Coordinators keep serving until the leader epoch ends.
  const bool steps_down = context.is_stepping_down &&
                          std::cmp_greater(leadership.isr.size(), leadership.min_insync_replicas) &&
                          !is_internal_topic(topic);
  if (!steps_down && !lacks_lease()) return {};
  if (context.is_disk_slow) {
    return fail(
        ErrorCode::kNotLeaderOrFollower,
        fmt::format("node {} has a slow disk or too little CPU, and another node will lead {}-{}",
                    context.node.value(), topic, id.partition.value()));
  }
  return fail(
      ErrorCode::kNotLeaderOrFollower,
      fmt::format("node {} is cut off from other nodes, and one of them may lead {}-{} by now",
                  context.node.value(), topic, id.partition.value()));
}

void LocalReplica::raise_high_watermark(Offset to) {
  if (log->producers().has_closing_marker(high_watermark, to)) changes.has_ended_transaction = true;
  high_watermark = to;
}

void LocalReplica::flush_writes() const {
  if (!log || !log->has_ops()) return;
  // A follower returns the credit for such an append together with its acknowledgement.
  constexpr std::size_t kSmallAppendBytes = 128 << 10;
  std::vector<storage::WriteOp>& writes = context.output.writes;
  const std::size_t first = writes.size();
  log->move_ops_to(writes);
  for (storage::WriteOp& op : std::span(writes).subspan(first)) {
    if (auto* const append = std::get_if<storage::AppendOp>(&op)) {
      append->is_write_awaited = is_leader() || append->bytes.size() > kSmallAppendBytes ||
                                 append->durability == storage::Durability::kMemory;
    }
  }
}

}  // namespace millrace::broker
