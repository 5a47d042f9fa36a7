#include "broker/tier/tier_restart.h"

#include <fmt/format.h>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

Result<storage::ProducerSnapshot> producers_at_tier_end(TierContext& context,
                                                        const LocalReplica& replica,
                                                        const controller::TierState& state) {
  if (state.is_empty() || planted(Bug::kSeedForgotten)) return storage::ProducerSnapshot();
  ASSIGN_OR_RETURN(const auto manifest, context.cache.index(replica.id, manifest_entry(state)));
  auto producers = storage::decode_producer_snapshot(manifest->end_state.producer_snapshot.view());
  if (!producers)
    context.io.report("a replica cannot restart from the bucket",
                      {ErrorCode::kCorrupt, state.manifest + ": " + producers.error().message});
  return producers;
}

void restart_log(TierContext& context, Partition& partition, Offset end,
                 const storage::ProducerSnapshot& producers) {
  const LocalReplica& replica = partition.replica();
  const bool is_just_restored =
      replica.log->log_end() == Offset(0) &&
      context.image().backups().restore_of(replica.id.topic_id) != nullptr;
  if (partition.leader() != nullptr && replica.tier.contradicts(*replica.log) &&
      !is_just_restored) {
    context.shard.output.reports.emplace_back(PartitionWarning{
        replica.topic, replica.id.partition,
        "a leader lacks uploaded records, and has replaced its log with them",
        fmt::format("its log ended at offset {}, and the uploads end at {}",
                    replica.log->log_end().value(), replica.tier.state->end.value())});
  }
  partition.restart_from_tier(end, producers);
}

bool is_open_in(const storage::ProducerSnapshot& snapshot, ProducerId producer) {
  return std::ranges::any_of(snapshot.producers, [&](const auto& each) {
    return each.first == producer && each.second.is_in_transaction();
  });
}

}  // namespace

bool TierRestart::advance(TierContext& context, Partition& partition) {
  LocalReplica& replica = partition.replica();
  const auto blocks_clients = [&] {
    return partition.leader() != nullptr && replica.must_restart_to_lead();
  };
  const bool downloads = blocks_clients() && replica.log->config().tier.needs_local_records &&
                         !replica.tier.state->is_empty();
  bool has_failed = replica.cannot_restart;
  if (partition.awaits_restart_from_tier()) {
    const Status done =
        downloads ? download(context, partition) : restart_at_end(context, partition);
    context.partitions.publish_changes(partition);
    if (done || !is_pending(done.error())) has_failed = !done;
    if (has_failed && !replica.cannot_restart && blocks_clients())
      context.io.report("a leader cannot restart from the bucket, and does not serve",
                        done.error());
  } else {
    loading_.reset();
  }
  has_failed = has_failed && blocks_clients();
  if (std::exchange(replica.cannot_restart, has_failed) != has_failed)
    context.partitions.publish_offline();
  return downloads;
}

Status TierRestart::restart_at_end(TierContext& context, Partition& partition) {
  if (!loading_) loading_ = partition.replica().tier.state;
  const auto producers = producers_at_tier_end(context, partition.replica(), *loading_);
  if (producers) restart_log(context, partition, loading_->end, *producers);
  if (producers || !is_pending(producers.error())) loading_.reset();
  return producers ? Status() : fail(producers.error());
}

/// Until its last append the log ends below the tier, so the replica does not lead, even after a
/// crash.
Status TierRestart::download(TierContext& context, Partition& partition) {
  constexpr std::size_t kUnwrittenBytesMax = 8 << 20;
  const LocalReplica& replica = partition.replica();
  const controller::TierState& state = *replica.tier.state;
  storage::Log& log = *replica.log;
  const auto read_from = [&](Offset from) {
    return context.reader.read(
        state,
        {.id = replica.id, .from = from, .limit = state.end, .max_bytes = kUnwrittenBytesMax},
        state.end);
  };
  ASSIGN_OR_RETURN(const auto manifest, context.cache.index(replica.id, manifest_entry(state)));
  if (download_epoch_ != replica.leadership.leader_epoch) {
    context.reader.forget(replica.id);  // an older manifest may be of another copy
    ASSIGN_OR_RETURN(const auto first, read_from(state.start));
    restart_log(
        context, partition,
        std::min(state.start, kafka::read_batch_header(first.read.bytes.flatten()).base_offset),
        {});
    download_epoch_ = replica.leadership.leader_epoch;
    return {};
  }
  log.compactor().raise_marks(manifest->end_state.compaction);
  for (std::size_t bytes = 0; bytes < kUnwrittenBytesMax && log.log_end() < state.end;) {
    RETURN_IF_ERROR(log.check_writable());
    ASSIGN_OR_RETURN(const auto next, read_from(std::max(log.log_end(), state.start)));
    RETURN_IF_ERROR(
        log.append_replicated(SharedBytes::own(next.read.bytes.flatten()), context.shard.now.wall));
    bytes += next.read.bytes.size();
  }
  if (log.log_end() >= state.end) partition.lead_from_log_end();
  return {};
}

void maybe_restore_markers(TierContext& context, Partition& partition) {
  const LocalReplica& replica = partition.replica();
  const controller::TierState& state = *replica.tier.state;
  const storage::ProducerState& producers = replica.log->producers();
  const auto& open = producers.open_transactions();
  if (open.empty() || open.begin()->first >= state.end || state.is_empty() ||
      replica.log->config().is_mirrored() || replica.log->config().tier.is_restoring ||
      planted(Bug::kMarkerNotAppended))
    return;
  const auto manifest = context.cache.index(replica.id, manifest_entry(state));
  const auto uploaded = producers_at_tier_end(context, replica, state);
  if (!manifest || !uploaded) return;
  for (const auto& [first_offset, producer] : std::set(open)) {
    // See ReplicaTier::has_decided_transaction_of().
    if (first_offset >= state.end ||
        (first_offset < state.start && !is_open_in(*uploaded, producer)))
      continue;
    const storage::ProducerEntry& entry = *producers.find(producer);
    const bool is_commit =
        std::ranges::count((*manifest)->end_state.aborted_producers, producer) == 0;
    AppendRequest request;
    request.marker = {
        {{producer, entry.epoch}, is_commit, std::max(entry.coordinator_epoch, LeaderEpoch(0))}};
    const SharedBytes bytes = kafka::build_marker(request.marker->marker, context.shard.now.wall);
    request.reply_to = {context.shard.index, context.io.next_token()};
    request.id = replica.id;
    request.batch = {kafka::read_batch_header(bytes.view()), bytes};
    request.acks = 1;
    request.deadline = kUntilDecided;
    partition.leader()->append(std::move(request));
  }
  context.partitions.publish_changes(partition);
}

}  // namespace millrace::broker
