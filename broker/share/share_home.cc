#include "broker/share/share_home.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

using kafka::KafkaError;

ShareHome::~ShareHome() {
  if (check_request_) client_.cancel(*check_request_);
}

/// Skips records that cannot be decoded. The records of that share-partition are then delivered
/// again from an earlier snapshot or the committed offset, and none is skipped.
Status ShareHome::replay(const kafka::BatchHeader& header, ByteView batch, Offset from) {
  return visit_records(header, batch, from, [&](ByteView key, std::optional<ByteView> value) {
    Result<ShareStateRecord> record = decode_share_state_record(key, value);
    if (!record) return;
    if (record->value) {
      states_[record->key] = std::move(*record->value);
    } else {
      states_.erase(record->key);
    }
  });
}

// --- Requests of leaders ---

void ShareHome::handle(const SharePartitionId& id, const OpenShareState& request, Respond respond) {
  const ShareStateKey key{id, request.state_id};
  const std::size_t states_max = shard_.limits.share_states(shard_.partition_count_of(log_.id()));
  if (states_.size() >= states_max && !states_.contains(key)) {
    if (!std::exchange(has_warned_of_limit_, true)) {
      log_.warn(
          "share groups whose new state belongs here get no records; delete unused share groups, "
          "whose states are removed a day after their last change",
          fmt::format("it has {} states", states_max));
    }
    return std::move(respond)({KafkaError::kCoordinatorNotAvailable});
  }
  ShareStateValue& state = states_[key];
  if (request.leader_epoch < state.leader_epoch)
    return std::move(respond)({KafkaError::kFencedLeaderEpoch});
  state.leader_epoch = request.leader_epoch;
  state.changed_at = shard_.now.wall;
  append({key, state}, {KafkaError::kNone, state.number, state.snapshot}, std::move(respond));
}

void ShareHome::handle(const SharePartitionId& id, const StoreShareState& request,
                       Respond respond) {
  const auto found = states_.find({id, request.state_id});
  if (found == states_.end()) return std::move(respond)({KafkaError::kFencedStateEpoch});
  ShareStateValue& state = found->second;
  const bool is_old_leader = request.leader_epoch < state.leader_epoch;
  if (is_old_leader && !planted(Bug::kOldLeaderStores))
    return std::move(respond)({KafkaError::kFencedLeaderEpoch});
  if (request.leader_epoch > state.leader_epoch ||
      (!is_old_leader && request.number <= state.number))
    return std::move(respond)({KafkaError::kFencedStateEpoch});
  state = {state.leader_epoch, request.number, shard_.now.wall, request.snapshot};
  append({found->first, state}, {}, std::move(respond));
}

void ShareHome::append(const ShareStateRecord& record, ShareStateStored response, Respond respond) {
  const KeyedRecord encoded = encode(record);
  const std::size_t bytes = encoded.key.size() + (encoded.value ? encoded.value->size() : 0);
  log_.append({++last_append_, {encoded}, undecided_bytes_});
  undecided_bytes_ += bytes;
  appends_.emplace(last_append_, Append{bytes, std::move(response), std::move(respond)});
}

void ShareHome::on_append_done(std::uint64_t number, const std::optional<Error>& error) {
  const auto done = appends_.extract(number);
  Append& append = done.mapped();
  undecided_bytes_ -= append.bytes;
  if (!append.respond) return;
  std::move(append.respond)(error ? ShareStateStored{KafkaError::kCoordinatorNotAvailable}
                                  : std::move(append.response));
}

void ShareHome::resign() {
  for (auto& [number, append] : std::exchange(appends_, {})) {
    if (append.respond) std::move(append.respond)({KafkaError::kNotCoordinator});
  }
}

// --- States that no group names ---

void ShareHome::on_tick() {
  if (!check_request_ && shard_.now.mono >= next_check_) check_next_old_state();
}

bool ShareHome::is_old(const ShareStateValue& state) const {
  return std::chrono::milliseconds(shard_.now.wall - state.changed_at) >= kShareStateCheckAge;
}

void ShareHome::check_next_old_state() {
  const auto old = std::find_if(states_.upper_bound(last_checked_), states_.end(),
                                [&](const auto& each) { return is_old(each.second); });
  if (old == states_.end()) {
    last_checked_ = {};
    next_check_ = shard_.now.mono + kShareStateCheckInterval;
    return;
  }
  last_checked_ = old->first;
  check_request_ =
      client_.locate(old->first.partition, {}, [this](const ShareStateLocated& response) {
        check_request_.reset();
        on_located(last_checked_, response);
      });
}

void ShareHome::on_located(const ShareStateKey& key, const ShareStateLocated& response) {
  const bool is_named = response.location && response.location->state_id == key.state_id;
  if (response.error != KafkaError::kNone || is_named || !is_old(states_.at(key))) return;
  states_.erase(key);
  append({key, std::nullopt}, {}, nullptr);
}

}  // namespace millrace::broker
