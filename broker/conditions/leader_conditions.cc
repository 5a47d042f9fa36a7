#include "broker/conditions/leader_conditions.h"

#include <fmt/format.h>

#include "broker/planted.h"
#include "proto/kafka/records/condition_headers.h"

namespace millrace::broker {
namespace {

using MaybeFailure = std::optional<ConditionFailure>;

ConditionFailure conflict_of(std::int32_t index, const std::string& what) {
  return {{ErrorCode::kInvalidRecord,
           fmt::format("{}{}; nothing was stored; read the newer records and decide again",
                       kafka::kConflictMessagePrefix, what)},
          index,
          ConditionResult::kConflict};
}

ConditionFailure future_offset_of(std::int32_t index, std::string_view header, Offset given,
                                  Offset own) {
  return {{ErrorCode::kInvalidRecord,
           fmt::format("future offset: record {} has {} {}, but would get offset {}; nothing was "
                       "stored; check that the offset is of this partition",
                       index, header, given.value(), own.value())},
          index};
}

ConditionFailure too_old_of(const BatchConditions::Key& key, const std::string& why) {
  return {{ErrorCode::kInvalidRecord,
           fmt::format("too old: record {} has {} {}, and {}; nothing was stored; read the "
                       "partition to its end, and give the consumer's position minus 1",
                       key.index, kafka::kIfKeyUnchangedHeader, key.unchanged_after.value(), why)},
          key.index,
          ConditionResult::kTooOld};
}

MaybeFailure check_expected_offsets(const BatchConditions& batch, Offset log_end) {
  for (const auto& [index, expected] : batch.expected_offsets) {
    const Offset own = log_end + index;
    if (expected > own) return future_offset_of(index, kafka::kIfOffsetHeader, expected, own);
    if (expected == own) continue;
    return conflict_of(
        index,
        fmt::format("record {} has {} {}, but would get offset {}, after a record at offset {}",
                    index, kafka::kIfOffsetHeader, expected.value(), own.value(), own.value() - 1));
  }
  return std::nullopt;
}

/// Checks what needs no index: offsets from the future, and keys that the batch has twice.
MaybeFailure check_within_batch(const BatchConditions& batch, Offset log_end, std::uint64_t salt) {
  storage::KeyMap earlier(log_end, batch.keys.size(), SIZE_MAX, {kConditionMapLoadMax, salt});
  for (const BatchConditions::Key& key : batch.keys) {
    const Offset own = log_end + key.index;
    if (key.has_condition && key.unchanged_after >= own)
      return future_offset_of(key.index, kafka::kIfKeyUnchangedHeader, key.unchanged_after, own);
    const Offset last = key.has_condition ? earlier.last(key.hash) : kNoOffset;
    if (last > key.unchanged_after && !planted(Bug::kOwnBatchOverlooked)) {
      return conflict_of(key.index,
                         fmt::format("record {} has {} {}, but record {} of the same batch has its "
                                     "key, and would get offset {}",
                                     key.index, kafka::kIfKeyUnchangedHeader,
                                     key.unchanged_after.value(), last - log_end, last.value()));
    }
    CHECK(earlier.put(key.hash, own));
  }
  return std::nullopt;
}

MaybeFailure check_against_index(const BatchConditions& batch, const RecentKeys& index) {
  constexpr std::size_t kPrefetchDistance = 8;
  for (std::size_t i = 0; i < batch.keys.size(); ++i) {
    if (i + kPrefetchDistance < batch.keys.size())
      index.prefetch(batch.keys[i + kPrefetchDistance].hash);
    const BatchConditions::Key& key = batch.keys[i];
    const auto last =
        key.has_condition ? index.last_above(key.hash, key.unchanged_after) : std::nullopt;
    if (!last) continue;
    return conflict_of(
        key.index,
        fmt::format("record {} has {} {}, but its key has a record at offset {}", key.index,
                    kafka::kIfKeyUnchangedHeader, key.unchanged_after.value(), last->value()));
  }
  return std::nullopt;
}

/// Requires: `batch.has_key_conditions`.
const BatchConditions::Key& oldest_condition_of(const BatchConditions& batch) {
  const BatchConditions::Key* oldest = nullptr;
  for (const BatchConditions::Key& key : batch.keys) {
    if (key.has_condition && (oldest == nullptr || key.unchanged_after < oldest->unchanged_after))
      oldest = &key;
  }
  CHECK(oldest != nullptr);
  return *oldest;
}

}  // namespace

MaybeFailure LeaderConditions::check(const BatchConditions& batch, storage::Log& log,
                                     MonotonicTime now) {
  if (auto failure = check_expected_offsets(batch, log.log_end())) return failure;
  if (!batch.has_key_conditions) return std::nullopt;
  const auto salt = static_cast<std::uint64_t>(now.time_since_epoch().count());
  if (auto failure = check_within_batch(batch, log.log_end(), salt)) return failure;
  if (index_ && index_->keys.end() != log.log_end()) index_.reset();
  if (!index_) index_ = std::make_unique<Index>(shard_, log, salt);
  if (auto failure = check_against_index(batch, index_->keys)) return failure;
  return check_reach(oldest_condition_of(batch), log, now);
}

/// Fails unless the index has every change after the condition's offset. Deleted records count
/// even if the index still has their keys, so that the result is the same with every leader.
MaybeFailure LeaderConditions::check_reach(const BatchConditions::Key& oldest,
                                           const storage::Log& log, MonotonicTime now) {
  const Offset first_unread = oldest.unchanged_after + 1;
  if (first_unread >= log.log_end()) return std::nullopt;
  if (first_unread < log.log_start() && !planted(Bug::kDeletedKeyForgotten))
    return too_old_of(
        oldest, fmt::format("the records below offset {} are deleted", log.log_start().value()));
  const Offset purged_end = log.compactor().state().marks.purged_end;
  if (first_unread < purged_end && !planted(Bug::kPurgedKeyForgotten))
    return too_old_of(oldest, fmt::format("compaction has removed tombstones below offset {}",
                                          purged_end.value()));
  // A mirror does not learn which tombstones its source had removed.
  if (const storage::LogConfig& config = log.config();
      config.compacts && first_unread < config.copied_end)
    return too_old_of(oldest,
                      fmt::format("the records below offset {} are copies of a compacted topic",
                                  config.copied_end.value()));
  const Offset needed = std::max(first_unread, log.log_start());
  if (needed >= index_->keys.floor() || planted(Bug::kFloorIgnored)) return std::nullopt;
  if (const auto why = index_->look_back.why_unreachable(needed, shard_.look_back_bytes_max, now))
    return too_old_of(oldest, *why);
  index_->look_back.extend_to(needed);
  return ConditionFailure{{ErrorCode::kNotEnoughReplicas,
                           fmt::format("the leader is reading the keys from offset {} on, to check "
                                       "a condition; nothing was stored; try again",
                                       needed.value())}};
}

void LeaderConditions::add_to_index(const BatchConditions* batch,
                                    const storage::AppendResult& appended, MonotonicTime now) {
  if (batch == nullptr || index_->keys.end() != appended.first_offset) return index_.reset();
  index_->keys.append(batch->keys, appended.last_offset + 1);
  shard_.memory.enforce_limit(now);
}

void LeaderConditions::on_write_failed(const storage::Log& log) {
  if (index_ && planted(Bug::kIndexKeptAfterRollback))
    return index_->keys.append({}, log.log_end());
  index_.reset();
}

void LeaderConditions::on_scanned(const KeyScan& scan, Result<ScannedKeys> scanned,
                                  MonotonicTime now) {
  if (!index_) return;
  index_->look_back.on_scanned(scan, std::move(scanned), now);
  shard_.memory.enforce_limit(now);
  index_->look_back.continue_scan(now);
}

}  // namespace millrace::broker
