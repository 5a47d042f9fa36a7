#include "broker/tier/tier_restart.h"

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

bool is_open_in(const storage::ProducerSnapshot& snapshot, ProducerId producer) {
  return std::ranges::any_of(snapshot.producers, [&](const auto& each) {
    return each.first == producer && each.second.is_in_transaction();
  });
}

}  // namespace

void maybe_restart_from_tier(TierContext& context, Partition& partition,
                             std::optional<controller::TierState>& loading) {
  if (!partition.awaits_restart_from_tier()) return loading.reset();
  if (!loading) loading = partition.replica().tier.state;
  const auto producers = producers_at_tier_end(context, partition.replica(), *loading);
  if (producers) {
    partition.restart_from_tier(loading->end, *producers);
    context.partitions.publish_changes(partition);
  }
  if (producers || !is_pending(producers.error())) loading.reset();
}

void maybe_restore_markers(TierContext& context, Partition& partition) {
  const LocalReplica& replica = partition.replica();
  const controller::TierState& state = *replica.tier.state;
  const storage::ProducerState& producers = replica.log->producers();
  const auto& open = producers.open_transactions();
  if (open.empty() || open.begin()->first >= state.end || state.is_empty() ||
      replica.log->config().is_mirrored() || planted(Bug::kMarkerNotAppended))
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
