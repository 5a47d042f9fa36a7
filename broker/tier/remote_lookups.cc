#include "broker/tier/remote_lookups.h"

#include "broker/partition/replica_reads.h"

namespace millrace::broker {

namespace {

constexpr Duration kRemoteLookupTimeout = std::chrono::seconds(20);

}  // namespace

void RemoteLookups::start(const OffsetLookupRequest& request) {
  advance({request, context_.now() + kRemoteLookupTimeout});
}

void RemoteLookups::resume(const TopicPartitionId& id) {
  std::vector<Lookup> resumed;
  while (const auto node = waiting_.extract(id)) resumed.push_back(node.mapped());
  for (const Lookup& lookup : resumed) advance(lookup);
}

void RemoteLookups::advance(Lookup lookup) {
  const OffsetLookupRequest& request = lookup.request;
  const Partition* const partition = context_.partitions.find(request.id);
  if (partition == nullptr || !needs_remote_lookup(partition->replica(), request))
    return context_.shard.output.send(context_.shard.index, OffsetLookupRequest(request));
  const Status advanced = try_advance(lookup, partition->replica());
  if (advanced) return;
  if (is_pending(advanced.error()) && context_.now() < lookup.deadline &&
      waiting_.size() < kRemoteLookupsMax) {
    waiting_.emplace(request.id, lookup);
  } else {
    respond(request, fail(advanced.error()));
  }
}

Status RemoteLookups::try_advance(Lookup& lookup, const LocalReplica& replica) {
  OffsetLookupRequest& request = lookup.request;
  const controller::TierState& state = *replica.tier.state;
  if (request.timestamp == kMaxTimestampLookup && !state.is_empty()) {
    ASSIGN_OR_RETURN(const auto entries, context_.reader.live_entries(request.id, state));
    request.timestamp =
        std::max({storage::summarize(storage::TierPart::kManifest, entries).max_timestamp,
                  replica.log->max_timestamp().timestamp, TimestampMs(0)})
            .value();
  }
  request.searched_end = std::max(request.searched_end, state.start);
  ASSIGN_OR_RETURN(const auto found,
                   context_.reader.find_by_time(request.id, state, request.searched_end,
                                                TimestampMs(request.timestamp)));
  search(lookup, found);
  return {};
}

void RemoteLookups::search(Lookup lookup, const TierReader::FoundBlock& found) {
  const Offset from = std::exchange(lookup.request.searched_end, found.entry.end);
  if (!found.block) return advance(lookup);
  const auto work = [block = found.block, from, timestamp = TimestampMs(lookup.request.timestamp)](
                        storage::FileSystem& /*files*/) {
    return storage::find_in_batches(block->batches.view(), from, timestamp);
  };
  context_.io.compute(scope_, /*is_background=*/false, work,
                      [this, lookup, entry = found.entry](Result<storage::FoundRecord> record) {
                        context_.cache.mark_read(entry);
                        if (record && record->offset == kNoOffset) return advance(lookup);
                        respond(lookup.request, std::move(record));
                      });
}

void RemoteLookups::respond(const OffsetLookupRequest& request,
                            Result<storage::FoundRecord> found) {
  OffsetLookupResponse response{
      request.reply_to.token, request.slot, {}, found.value_or(storage::FoundRecord())};
  if (!found) response.error = Error{ErrorCode::kStorageError, std::move(found.error().message)};
  context_.shard.output.send(request.reply_to.shard, std::move(response));
}

}  // namespace millrace::broker
