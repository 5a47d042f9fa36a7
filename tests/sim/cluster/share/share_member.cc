#include "tests/sim/cluster/share/share_member.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/coordination/log_records.h"
#include "proto/kafka/messages/share_acknowledge.h"
#include "proto/kafka/messages/share_group_heartbeat.h"

namespace millrace::sim {
namespace {

using broker::AcknowledgeType;
using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr std::int16_t kShareVersion = 2;
/// Longer than the node's timeout for an acknowledgement.
constexpr Duration kShareClientTimeout = milliseconds(6'000);

/// The Java client throws on any other error of a fetch.
bool is_safe_for_java(KafkaError error) {
  return error == KafkaError::kNone || error == KafkaError::kNotLeaderOrFollower ||
         error == KafkaError::kKafkaStorageError || error == KafkaError::kUnknownTopicId;
}

}  // namespace

SimShareMember::SimShareMember(const ClientSurroundings& around, Random random, SharedQueue& queue,
                               std::string id, NodeId first_node)
    : heartbeats_(around, random.fork()),
      fetcher_(around, random.fork()),
      random_(random),
      queue_(queue),
      id_(std::move(id)),
      node_(first_node) {
  heartbeat();
  next();
}

NodeId SimShareMember::any_broker() {
  const auto& brokers = fetcher_.around().brokers;
  return brokers[random_.below(brokers.size())];
}

void SimShareMember::heartbeat() {
  if (is_gone_) return;
  if (coordinator_ == kNoNode) coordinator_ = any_broker();
  kafka::ShareGroupHeartbeatRequest request{queue_.group, id_, member_epoch_};
  if (member_epoch_ == 0) request.subscribed_topic_names = {queue_.topic};
  heartbeats_.ask<kafka::ShareGroupHeartbeatResponse>(
      coordinator_, 1, request, [this](auto response) {
        const KafkaError error = response ? response->error_code : KafkaError::kNotCoordinator;
        if (error == KafkaError::kNone) member_epoch_ = response->member_epoch;
        if (error == KafkaError::kUnknownMemberId) member_epoch_ = 0;
        if (error == KafkaError::kNotCoordinator) coordinator_ = kNoNode;
        if (error == KafkaError::kGroupIdNotFound)
          queue_.oracle.violate("Q6: the coordinator takes the group for a consumer group");
        scheduler().after(milliseconds(error == KafkaError::kNone ? 700 : 100),
                          [this] { heartbeat(); });
      });
}

void SimShareMember::go_on(Duration pause) {
  scheduler().after(pause, [this] { next(); });
}

void SimShareMember::next() {
  if (is_gone_) return;
  if (node_ == kNoNode) node_ = any_broker();
  if (session_epoch_ > 0 && !held_.empty() && random_.chance(1, 2)) return acknowledge();
  fetch();
}

/// On the same node, the member repeats its acknowledgements in the next session.
void SimShareMember::end_session(bool is_node_wrong) {
  session_epoch_ = 0;
  tenure_.reset();
  if (is_node_wrong) {
    node_ = kNoNode;
    held_.clear();
  }
  go_on(milliseconds(random_.between(1, 80)));
}

template <class Request>
Request SimShareMember::make_request() {
  Request request{queue_.group, id_, session_epoch_};
  request.topics.emplace_back().topic_id = queue_.id.topic_id;
  auto& partition = request.topics[0].partitions.emplace_back();
  partition.partition_index = queue_.id.partition;
  if (session_epoch_++ == 0) return request;
  for (const auto& [range, type] : held_) {
    partition.acknowledgement_batches.push_back(
        {range.first, range.end - 1, {static_cast<std::int8_t>(type)}, {}});
    request.is_renew_ack = request.is_renew_ack || type == AcknowledgeType::kRenew;
    queue_.oracle.on_sent(range, type);
  }
  return request;
}

void SimShareMember::fetch() {
  auto request = make_request<kafka::ShareFetchRequest>();
  const bool only_acknowledges =
      request.is_renew_ack || (request.share_session_epoch == 0 && !held_.empty());
  request.max_bytes = only_acknowledges ? 0 : static_cast<std::int32_t>(random_.between(1, 4'000));
  request.max_records = only_acknowledges ? 0 : static_cast<std::int32_t>(random_.between(1, 60));
  request.max_wait_ms = only_acknowledges ? 0 : 500;
  request.share_acquire_mode = static_cast<std::int8_t>(random_.below(2));
  earliest_lock_end_ = scheduler().now() + kLockDuration;
  std::optional<Tenure> tenure;
  if (const auto epoch = queue_.current_epoch_on(node_)) tenure = {*epoch, earliest_lock_end_};
  fetcher_.ask<kafka::ShareFetchResponse>(
      node_, kShareVersion, request,
      [this, tenure, fetched_at = tenure ? queue_.oracle.now() : 0](auto response) {
        if (!response) return end_session(random_.chance(1, 2));
        on_fetched(*response, fetched_at, tenure);
      },
      kShareClientTimeout);
}

void SimShareMember::on_fetched(const kafka::ShareFetchResponse& response,
                                ShareOracle::Moment fetched_at, std::optional<Tenure> tenure) {
  last_error_ = response.error_code;
  if (last_error_ != KafkaError::kNone) return end_session(false);
  if (response.responses.empty()) return go_on(milliseconds(1));
  const auto& data = response.responses[0].partitions.at(0);
  if (session_epoch_ > 1 && !held_.empty()) on_acknowledged(data.acknowledge_error_code);
  if (!is_safe_for_java(data.error_code))
    queue_.oracle.violate(
        fmt::format("Q6: a fetch has the error {}", static_cast<int>(data.error_code)));
  last_error_ = data.error_code;
  if (last_error_ != KafkaError::kNone) return end_session(true);
  if (!data.acquired_records.empty()) {
    tenure_ = tenure;
    take(data, fetched_at);
  }
  const bool is_slow = is_restless_ && !held_.empty() && random_.chance(1, 25);
  go_on(is_slow ? Duration(random_.between(0, 2 * kLockDuration.count()))
                : milliseconds(random_.between(1, 60)));
}

void SimShareMember::take(const kafka::ShareFetchResponse::PartitionData& data,
                          ShareOracle::Moment fetched_at) {
  held_.clear();
  // A lock can end while its response waits for the acknowledgements of the same request.
  earliest_failure_ = std::min(scheduler().now(), earliest_lock_end_);
  for (const auto& each : data.acquired_records) {
    const broker::AcquiredRange range{each.first_offset, each.last_offset + 1, each.delivery_count};
    queue_.oracle.on_delivered(range, fetched_at, scheduler().now());
    const Offset middle = range.first + random_.between(1, range.end - range.first);
    held_.push_back({{range.first, middle, range.delivery_count}});
    if (middle < range.end) held_.push_back({{middle, range.end, range.delivery_count}});
  }
  choose_types();
  std::int64_t covered = 0;
  const auto visit = [&](const kafka::BatchHeader& header, ByteView batch) {
    for (const Held& each : held_) {
      covered += std::max<std::int64_t>(0, std::min(each.range.end, header.end_offset()) -
                                               std::max(each.range.first, header.base_offset));
    }
    if (queue_.delay && scheduler().clocks().wall < header.max_timestamp + queue_.delay->count())
      queue_.oracle.violate("Q9: a batch is delivered before its delay has passed");
    if (!queue_.on_record) return Status();
    return broker::visit_records(
        header, batch, Offset(0),
        [&](ByteView, std::optional<ByteView> value) { queue_.on_record(*value); });
  };
  CHECK(broker::visit_batches(*data.records, Offset(0), visit));
  for (const Held& each : held_) covered -= each.range.end - each.range.first;
  if (covered != 0)
    queue_.oracle.violate("Q3: the batches of a response are not those of its ranges");
}

void SimShareMember::choose_types() {
  constexpr std::array kOdd{AcknowledgeType::kRelease, AcknowledgeType::kRelease,
                            AcknowledgeType::kReject, AcknowledgeType::kRenew};
  for (Held& each : held_) {
    each.type = is_restless_ && random_.chance(1, 5) ? kOdd[random_.below(kOdd.size())]
                                                     : AcknowledgeType::kAccept;
  }
}

void SimShareMember::acknowledge() {
  const bool hangs_up = is_restless_ && random_.chance(1, 20);
  fetcher_.ask<kafka::ShareAcknowledgeResponse>(
      node_, kShareVersion, make_request<kafka::ShareAcknowledgeRequest>(),
      [this](auto response) {
        if (response) last_error_ = response->error_code;
        if (!response || last_error_ != KafkaError::kNone) return end_session(false);
        on_acknowledged(response->responses.at(0).partitions.at(0).error_code);
        go_on(milliseconds(1));
      },
      hangs_up ? Duration(random_.between(300'000, 3'000'000)) : kShareClientTimeout);
}

void SimShareMember::on_acknowledged(KafkaError error) {
  const std::optional<Tenure> tenure = std::exchange(tenure_, std::nullopt);
  last_error_ = error;
  if (error == KafkaError::kRequestTimedOut) return;  // the next request repeats them
  if (error == KafkaError::kInvalidRecordState && tenure && scheduler().now() < tenure->lock_end &&
      queue_.current_epoch_on(node_) == tenure->leader_epoch)
    queue_.oracle.violate(fmt::format("Q2: {} has lost offsets from {} on before their locks ended",
                                      id_, held_.front().range.first.value()));
  for (const auto& [range, type] : held_) {
    if (error == KafkaError::kNone) queue_.oracle.on_confirmed(range, type, earliest_failure_);
  }
  std::erase_if(held_, [&](const Held& each) {
    return error != KafkaError::kNone || each.type != AcknowledgeType::kRenew;
  });
  choose_types();
}

std::string SimShareMember::describe() const {
  return fmt::format(
      "share member {}: epoch {}, node {}, session epoch {}, {} ranges, last error {}", id_,
      member_epoch_, node_.value(), session_epoch_, held_.size(), static_cast<int>(last_error_));
}

}  // namespace millrace::sim
