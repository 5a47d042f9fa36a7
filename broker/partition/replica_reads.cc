#include "broker/partition/replica_reads.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

namespace {

/// Like LocalReplica::check_leader(), but also lets a follower serve if `from_follower` is set.
Status check_readable(const LocalReplica& replica, LeaderEpoch epoch, bool from_follower) {
  const bool is_same_epoch = epoch == kNoLeaderEpoch || epoch == replica.leadership.leader_epoch;
  const bool serves_as_follower = from_follower && !replica.is_leader() && is_same_epoch;
  return serves_as_follower && replica.has_usable_log() ? Status() : replica.check_leader(epoch);
}

/// Detects that a consumer has read records that this log does not have (KIP-320). Returns the
/// epoch and end offset that the consumer has to go back to, or nullopt if its last fetched epoch
/// and its fetch offset match this log.
std::optional<storage::LeaderEpochCache::EpochEnd> find_divergence(const LocalReplica& replica,
                                                                   const PartitionFetch& part) {
  if (part.last_fetched_epoch == kNoLeaderEpoch) return std::nullopt;
  const auto end = replica.end_of_epoch(part.last_fetched_epoch);
  if (replica.has_remote_records() && replica.log->epochs().entries().empty()) return std::nullopt;
  if (end.epoch == part.last_fetched_epoch && end.end_offset >= part.offset) return std::nullopt;
  return end;
}

Result<std::optional<storage::ReadPlan>> plan_in_either_tier(LocalReplica& replica, Offset from,
                                                             Offset limit, std::size_t max_bytes) {
  if (from < replica.log_start()) {
    return fail(ErrorCode::kOffsetOutOfRange,
                fmt::format("offset {} is outside [{}, {}]", from.value(),
                            replica.log_start().value(), replica.log->log_end().value()));
  }
  if (from >= replica.log->log_start()) return replica.log->plan_read(from, limit, max_bytes);
  return std::optional(
      storage::ReadPlan{replica.id, nullptr, from, limit, max_bytes, 0, max_bytes, 0, nullptr});
}

/// Returns nothing unless `timestamp` asks for the start or end of a tier.
std::optional<storage::FoundRecord> find_tier_bound(const LocalReplica& replica,
                                                    std::int64_t timestamp) {
  constexpr std::int64_t kEarliest = -2;
  constexpr std::int64_t kEarliestLocal = -4;
  constexpr std::int64_t kLastUploaded = -5;
  constexpr std::int64_t kNextToUpload = -6;
  const auto at = [&](Offset offset) {
    return storage::FoundRecord{offset, kNoTimestamp, replica.epoch_at(offset)};
  };
  if (timestamp == kEarliest) return at(replica.log_start());
  if (timestamp == kEarliestLocal)
    return at(std::max(replica.log_start(), replica.log->log_start()));
  const std::optional<controller::TierState>& tier = replica.tier.state;
  if (timestamp == kNextToUpload && tier) return at(tier->end);
  if (timestamp == kLastUploaded && tier && !tier->is_empty())
    return storage::FoundRecord{tier->end - 1, kNoTimestamp, tier->last_epoch};
  return std::nullopt;
}

}  // namespace

PlannedRead plan_fetch(LocalReplica& replica, const PartitionFetch& part,
                       const ShardFetchRequest& request, std::size_t max_bytes) {
  PlannedRead read;
  read.part.slot = part.slot;
  if (const Status allowed =
          check_readable(replica, part.current_leader_epoch, request.from_follower);
      !allowed) {
    read.part.error = allowed.error();
    return read;
  }
  if (owner_of_token(request.reply_to.token) == TokenOwner::kClientRequests && !replica.is_leader())
    replica.has_consumers_until = replica.context.now.mono + kFollowerConsumerTime;
  storage::Log& log = *replica.log;
  // Clients must never see the high watermark fall, so a new leader omits it until it is current.
  if (replica.is_high_watermark_current()) {
    read.part.high_watermark = replica.high_watermark;
    read.part.last_stable_offset = replica.last_stable_offset();
  }
  read.part.log_start = replica.log_start();
  read.part.lowest_fetch_offset = replica.lowest_fetch_offset();
  read.part.compaction = log.compactor().state().marks;
  const Offset offset = part.offset >= read.part.lowest_fetch_offset
                            ? std::max(part.offset, read.part.log_start)
                            : part.offset;
  Offset limit = request.read_committed ? replica.last_stable_offset() : replica.high_watermark;
  // A superseded leader may still serve committed records, but only its successor knows whether
  // more records follow.
  if (replica.is_leader() && offset >= limit) {
    if (const Status current = replica.check_not_superseded(); !current) {
      read.part.error = current.error();
      return read;
    }
  }
  if (planted(Bug::kReadBeyondHighWatermark)) limit = log.written_end();
  read.is_remote = offset < log.log_start();
  auto plan = plan_in_either_tier(replica, offset, limit, max_bytes);
  if (!plan) {
    read.part.error = std::move(plan).error();
    if (read.part.error->code == ErrorCode::kOffsetOutOfRange && !replica.is_leader() &&
        request.leaves_range_errors_to_leader)
      read.part.error->code = ErrorCode::kNotLeaderOrFollower;
    return read;
  }
  read.part.diverging = find_divergence(replica, part);
  if (read.part.diverging || part.is_redirected) return read;
  read.part.has_more = plan->has_value();
  // Records above the high watermark can be truncated, which fires no watch.
  if (!read.part.has_more && offset >= limit && offset <= read.part.high_watermark)
    read.part.idle_offset = part.offset;
  if (max_bytes > 0) read.plan = std::move(*plan);
  return read;
}

std::variant<OffsetLookupResponse, FindByTime> look_up_offset(LocalReplica& replica,
                                                              const OffsetLookupRequest& request) {
  OffsetLookupResponse response{request.reply_to.token, request.slot, {}, {}};
  const Status allowed =
      check_readable(replica, request.current_leader_epoch, request.from_follower);
  const Offset end = request.read_committed ? replica.last_stable_offset() : replica.high_watermark;
  TimestampMs wanted(request.timestamp);
  if (!allowed) {
    response.error = allowed.error();
  } else if (request.needs_whole_log && replica.log->corruption()) {
    const storage::LogCorruption& damage = *replica.log->corruption();
    response.error = Error{ErrorCode::kStorageError,
                           fmt::format("{} is corrupt from offset {} on: {}", damage.file,
                                       damage.first_offset.value(), damage.what)};
  } else if (request.from_follower) {
    // A follower's high watermark may be behind, but an in-sync follower has all committed records.
    response.found = {replica.log->log_end(), kNoTimestamp, replica.leadership.leader_epoch};
    if (!replica.is_in_isr())
      response.error = Error{ErrorCode::kOffsetNotAvailable, "the replica is not in sync"};
  } else if (request.timestamp == kLatestOffsetTimestamp && !replica.is_high_watermark_current()) {
    response.error = high_watermark_not_current_error();
  } else if (request.timestamp == kLatestOffsetTimestamp) {
    response.found = {end, kNoTimestamp, replica.leadership.leader_epoch};
  } else if (const auto bound = find_tier_bound(replica, request.timestamp)) {
    response.found = *bound;
  } else {
    if (request.timestamp == kMaxTimestampLookup) wanted = replica.log->max_timestamp().timestamp;
    if (wanted < TimestampMs(0)) return response;  // an empty log, or no uploads
    auto plans = replica.log->plan_find_by_time(wanted, end);
    if (!plans.empty()) return FindByTime{std::move(plans), wanted};
    if (!replica.is_high_watermark_current()) response.error = high_watermark_not_current_error();
  }
  if (!response.error)
    response.markers_from = replica.log->producers().markers().skip_backward(response.found.offset);
  return response;
}

bool needs_remote_lookup(const LocalReplica& replica, const OffsetLookupRequest& request) {
  const bool is_by_time = request.timestamp >= 0 || request.timestamp == kMaxTimestampLookup;
  return is_by_time && !request.from_follower &&
         replica.check_leader(request.current_leader_epoch) &&
         std::max(replica.log_start(), request.searched_end) < replica.log->log_start();
}

ProducerStateResponse describe_producers(const LocalReplica& replica,
                                         const ProducerStateRequest& request) {
  ProducerStateResponse response{request.reply_to.token, request.slot, {}, {}};
  if (const Status allowed = replica.check_log(); !allowed) {
    response.error = allowed.error();
  } else {
    const auto& all = replica.log->producers().producers();
    response.producers.assign(all.begin(), all.end());
  }
  return response;
}

}  // namespace millrace::broker
