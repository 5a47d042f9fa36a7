#include "tests/sim/cluster/session_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/batch_header.h"

namespace millrace::sim {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::KafkaError;

constexpr std::int16_t kSessionFetchVersion = 16;
constexpr std::int32_t kSessionWaitMs = 100;
constexpr std::int64_t kPauseNsMax = 300'000'000;
/// An error can end and return between two scans, and a read can find no memory or no cached block.
constexpr int kSuspiciousRoundsMax = 4;

Offset end_of_batches(const BytesChain& records) {
  const std::vector<std::uint8_t> bytes = records.flatten();
  Offset end = kNoOffset;
  for (ByteView left(bytes); !left.empty();) {
    const auto header = kafka::parse_batch_header(left);
    if (!header) break;
    end = header->end_offset();
    left = left.subspan(header->total_bytes());
  }
  return end;
}

}  // namespace

SessionChecker::SessionChecker(const ClientSurroundings& around, Random random,
                               std::int32_t partition_count)
    : client_(around, random), partition_count_(partition_count) {
  begin_session();
}

SessionChecker::Scan SessionChecker::seen_in(const FetchResponse& response) {
  Scan seen;
  for (const auto& topic : response.responses) {
    for (const auto& each : topic.partitions) {
      seen[each.partition_index] = {each.error_code, each.high_watermark, each.log_start_offset,
                                    end_of_batches(*each.records)};
    }
  }
  return seen;
}

void SessionChecker::pause_and(void (SessionChecker::*next)()) {
  client_.around().scheduler.after(Duration(client_.random().between(0, kPauseNsMax)), [=, this] {
    if (!is_finishing_) (this->*next)();
  });
}

void SessionChecker::begin_session() {
  Random& random = client_.random();
  node_ = client_.around().brokers[random.below(client_.around().brokers.size())];
  uses_session_id_ = random.chance(2, 3);
  read_committed_ = random.chance(1, 2);
  min_bytes_ = random.chance(3, 4) ? 1 : 2'000;
  session_id_ = session_epoch_ = 0;
  sent_positions_.clear();
  known_.clear();
  suspicious_rounds_.clear();
  for (std::int32_t index = 0; index < partition_count_; ++index)
    positions_.try_emplace(PartitionIndex(index), 0);
  begin_round();
}

FetchRequest SessionChecker::request_for(const std::map<PartitionIndex, Offset>& from) const {
  FetchRequest request;
  request.isolation_level = read_committed_ ? 1 : 0;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = client_.around().topic_id;
  for (const auto& [index, offset] : from) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition = index;
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 100'000;
  }
  return request;
}

/// A scan opens a session of its own, so that it does not touch that of the connection.
template <class Next>
void SessionChecker::scan(Next next) {
  FetchRequest request = request_for(positions_);
  request.session_id = scan_session_id_;
  request.session_epoch = 0;
  client_.ask<FetchResponse>(node_, kSessionFetchVersion, request,
                             [this, next](const auto& response) {
                               if (!response) return pause_and(&SessionChecker::begin_session);
                               scan_session_id_ = response->session_id;
                               next(seen_in(*response));
                             });
}

void SessionChecker::begin_round() {
  scan([this](Scan before) { fetch(std::move(before)); });
}

void SessionChecker::fetch(Scan before) {
  std::map<PartitionIndex, Offset> named = positions_;
  if (session_id_ != 0) {
    std::erase_if(named, [&](const auto& each) {
      const auto sent = sent_positions_.find(each.first);
      return sent != sent_positions_.end() && sent->second == each.second;
    });
  }
  FetchRequest request = request_for(named);
  request.max_wait_ms = kSessionWaitMs;
  request.min_bytes = min_bytes_;
  request.session_id = session_id_;
  request.session_epoch = uses_session_id_ ? session_epoch_ : -1;
  sent_positions_ = positions_;
  client_.ask<FetchResponse>(
      node_, kSessionFetchVersion, request, [this, before](const auto& response) {
        if (!response || response->error_code != KafkaError::kNone)
          return pause_and(&SessionChecker::begin_session);
        session_id_ = response->session_id;
        if (session_id_ != 0) ++session_epoch_;
        scan([this, before, fetched = seen_in(*response)](const Scan& after) {
          compare(before, fetched, after);
          advance(fetched);
          const bool stays = !client_.random().chance(1, 40);
          pause_and(stays ? &SessionChecker::begin_round : &SessionChecker::begin_session);
        });
      });
}

void SessionChecker::compare(const Scan& before, const Scan& fetched, const Scan& after) {
  for (const auto& [index, seen] : fetched) known_[index] = seen;
  const bool has_records = std::ranges::any_of(
      fetched, [](const auto& each) { return each.second.records_end != kNoOffset; });
  for (const auto& [index, first] : before) {
    const Seen& last = after.at(index);
    const Seen& known = known_[index];
    const bool is_served = known.error == KafkaError::kNone;
    const bool is_behind =
        is_served && first.error == KafkaError::kNone && last.error == KafkaError::kNone &&
        known.high_watermark != kNoOffset &&
        (known.high_watermark < std::min(first.high_watermark, last.high_watermark) ||
         known.log_start < std::min(first.log_start, last.log_start));
    // Only a read finds a storage error. Without a session id, any partition may be read first and
    // fill the response.
    const bool may_be_unread =
        session_id_ == 0 && has_records && first.error == KafkaError::kKafkaStorageError;
    const bool lacks_error =
        first.error != KafkaError::kNone && first.error == last.error && !may_be_unread;
    const bool lacks_records =
        !has_records && first.records_end != kNoOffset && last.records_end != kNoOffset;
    int& rounds = suspicious_rounds_[index];
    rounds = is_served && (lacks_error || lacks_records) ? rounds + 1 : 0;
    if (!is_behind && rounds < kSuspiciousRoundsMax) continue;
    client_.around().oracle.violate(fmt::format(
        "I13: a fetch session on node {} has missed a change of partition {}: at offset {} it "
        "knows [{}, {}), but a full scan has [{}, {}), records up to {} and error {}",
        node_.value(), index.value(), positions_.at(index).value(), known.log_start.value(),
        known.high_watermark.value(), first.log_start.value(), first.high_watermark.value(),
        first.records_end.value(), static_cast<int>(first.error)));
  }
}

void SessionChecker::advance(const Scan& fetched) {
  for (const auto& [index, seen] : fetched) {
    if (seen.records_end != kNoOffset) positions_.at(index) = seen.records_end;
    if (seen.error == KafkaError::kOffsetOutOfRange) positions_.at(index) = seen.log_start;
  }
}

}  // namespace millrace::sim
