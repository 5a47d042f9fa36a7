#include "broker/handlers/01_fetch.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "broker/handler_support/client_traffic.h"
#include "broker/handler_support/disconnects.h"
#include "broker/handler_support/fetch_admission.h"
#include "broker/handler_support/fetch_quota.h"
#include "broker/handler_support/fetch_scope.h"
#include "broker/handler_support/leader_hints.h"
#include "broker/handler_support/read_replicas.h"
#include "broker/limits.h"
#include "broker/requests/error_map.h"

/// Fetch: asks the owners of the partitions for what they have; with too little, watches them until
/// they grow or the client's patience ends, and asks again.
namespace millrace::broker {

namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::KafkaError;

constexpr std::int8_t kReadCommitted = 1;
/// With several owners none of them sees the whole growth. Each tells of its own at this part of an
/// even share, so that at most that part of min.bytes is overlooked.
constexpr std::uint64_t kGrowthParts = 4;
constexpr Duration kLeasePollInterval = std::chrono::milliseconds(100);

/// What counts towards min.bytes. A consumer that ignores an empty batch fetches the same offset
/// again, and would never pause if that ended the wait.
std::size_t bytes_with_records(const PartitionFetchResult& part) {
  return part.has_only_empty_batch ? 0 : part.records.size();
}

/// The response of a fetch that may not wait for records. Encoded, it takes far less memory than
/// the fetch.
class DelayedFetchResponse final : public PendingRequest {
 public:
  DelayedFetchResponse(const Call& call, const FetchResponse& response, bool closes_connection)
      : PendingRequest(call),
        frame_(kafka::encode_response(call.correlation_id, call.version, response)),
        closes_connection_(closes_connection) {}

  bool on_deadline(HandlerContext& context) override {
    // The error precedes the disconnect: franz-go refreshes its metadata at once after an error,
    // but only every 5 s after a disconnect.
    if (closes_connection_ && frame_) {
      context.send_reply(call_,
                         {.frame = std::move(*frame_), .reason = kAskElsewhere, .is_last = true});
    } else {
      context.send_frame(call_, std::move(frame_), false);
    }
    return true;
  }

 private:
  Result<BytesChain> frame_;
  const bool closes_connection_;
};

/// States: kReading until every owner has answered; then answered, or kWaiting until a watch fires
/// (back to kReading) or the deadline comes (answered, after one more reading where something may
/// have been overlooked). kAwaitingLease ends with another reading too.
class PendingFetch final : public PendingRequest {
 public:
  PendingFetch(Call call, Token token, const FetchRequest& request, FetchScope scope,
               ConsumerLocation consumer, std::size_t bytes_max, MonotonicTime deadline)
      : PendingRequest(std::move(call)),
        token_(token),
        deadline_(deadline),
        scope_(std::move(scope)),
        responses_(scope_.slots.size()),
        bytes_max_(std::min<std::size_t>(bytes_max,
                                         static_cast<std::size_t>(std::max(0, request.max_bytes)))),
        bytes_min_(std::min<std::uint64_t>(
            bytes_max_, static_cast<std::uint64_t>(std::max(0, request.min_bytes)))),
        is_above_quota_(bytes_max == 0),
        has_small_client_limit_(std::cmp_less_equal(request.max_bytes, kFetchResponseBytes)),
        read_committed_(request.isolation_level == kReadCommitted),
        consumer_(std::move(consumer)) {}

  /// Begins to read. True when there is nobody to ask.
  bool read(HandlerContext& context) {
    state_ = State::kReading;
    set_charge({context.config().fetch_memory, scope_.slots.size() * kFetchStateBytes});
    std::map<ShardIndex, ShardFetchRequest> asks;
    std::optional<ShardIndex> first_owner;
    for (const std::size_t slot : order()) {
      const FetchSlot& one = scope_.slots[slot];
      if (one.refusal != KafkaError::kNone) continue;
      const ShardIndex owner = context.owner_of(one.id);
      if (!first_owner) first_owner = owner;
      if (withheld_ && owner != *first_owner) continue;
      responses_[slot] = {};
      PartitionFetch part;
      part.slot = static_cast<std::uint32_t>(slot);
      part.id = one.id;
      part.current_leader_epoch = one.asked.current_leader_epoch;
      part.last_fetched_epoch = one.asked.last_fetched_epoch;
      part.offset = one.asked.fetch_offset;
      part.max_bytes = static_cast<std::size_t>(std::max(0, one.asked.max_bytes));
      part.is_redirected = one.nearer != kNoNode;
      asks[owner].parts.push_back(part);
    }
    outstanding_ = asks.size();
    if (!withheld_) owners_ = outstanding_;
    for (auto& [shard, ask] : asks) {
      ask.reply_to = context.reply_address(token_);
      ask.max_bytes = std::max<std::size_t>(1, answer_bytes_max() / owners_);
      // One batch goes into an answer whatever its size, or it could never be read.
      ask.first_batch_bytes_max =
          shard == *first_owner && !is_above_quota_ ? SIZE_MAX : bytes_max_ / owners_;
      ask.read_committed = read_committed_;
      ask.from_follower = consumer_.may_read_follower();
      ask.leaves_range_errors_to_leader =
          consumer_.is_redirected_unasked || !consumer_.has_client_rack;
      ask.hides_empty_batches = true;
      ask.memory = withheld_ ? FetchMemory::kAwaited : FetchMemory::kIfFree;
      context.send_to_shard(shard, std::move(ask));
    }
    return owners_ == 0;
  }

  bool on_any_response(HandlerContext& context, AnyResponse response) override {
    if (auto* const typed = response.get_if<ShardFetchResponse>())
      return on_response(context, *typed);
    return on_response(context, response.get<WatchFired>());
  }

  bool on_response(HandlerContext& context, ShardFetchResponse& answer) {
    CHECK(state_ == State::kReading && outstanding_ > 0);
    for (PartitionFetchResult& part : answer.parts) {
      const std::size_t slot = part.slot;
      if (part.remote_loads) part.error.reset();  // the fetch waits, as for new records
      responses_[slot] = std::move(part);
    }
    if (--outstanding_ > 0) return false;
    if (!withheld_ && !is_above_quota_ && (withheld_ = withheld_slot())) return read(context);
    cut_to_limit();
    withheld_.reset();
    if (context.now().mono < deadline_ && lacks_only_lease(context.metadata()) &&
        try_begin_wait(context, State::kAwaitingLease))
      return await_lease(context);
    const bool is_due = is_enough() || context.now().mono >= deadline_;
    if (!is_due && watch(context)) return false;
    reply(context, /*is_early=*/!is_due);
    return true;
  }

  bool on_response(HandlerContext& context, WatchFired& /*fired*/) {
    if (state_ != State::kWaiting) return false;  // of a watch that was called off too late
    stop_watching(context);
    return read(context);
  }

  bool on_deadline(HandlerContext& context) override {
    if (state_ == State::kReading) return false;  // the answers will find that time is up
    const bool awaited_lease = state_ == State::kAwaitingLease;
    if (awaited_lease && context.now().mono < deadline_ && awaits_renewal(context.metadata()))
      return await_lease(context);
    stop_watching(context);
    if (awaited_lease) {
      context.pending().set_deadline(token_, deadline_);
      return read(context);
    }
    // Less than min.bytes may have come, and watch() has dropped an empty batch.
    if (bytes_min_ > 1 ||
        std::ranges::any_of(responses_, &PartitionFetchResult::has_only_empty_batch))
      return read(context);
    reply(context);
    return true;
  }

  void on_abandoned(HandlerContext& context) override {
    if (state_ != State::kReading) return stop_watching(context);
    std::set<ShardIndex> owners;
    for (const FetchSlot& slot : scope_.slots) {
      if (slot.refusal == KafkaError::kNone) owners.insert(context.owner_of(slot.id));
    }
    for (const ShardIndex owner : owners)
      context.send_to_shard(owner, ShardFetchCancel{context.reply_address(token_)});
  }

  void reply(HandlerContext& context, bool is_early = false);
  /// Nothing to wait for: an error or an empty request answers at once, and so does a partition
  /// that has more than its part of an answer may take.
  [[nodiscard]] bool is_enough() const {
    std::uint64_t bytes = 0;
    for (std::size_t slot = 0; slot < responses_.size(); ++slot) {
      const PartitionFetchResult& part = responses_[slot];
      if (scope_.slots[slot].refusal != KafkaError::kNone || part.error || part.diverging ||
          part.has_more || scope_.slots[slot].nearer != kNoNode) {
        return true;
      }
      bytes += bytes_with_records(part);
    }
    return responses_.empty() || bytes >= bytes_min_;
  }

 private:
  enum class State { kReading, kWaiting, kAwaitingLease };

  /// Whether every partition has an error that a renewal of the lease may end. Consumers back off
  /// longer after each error, and would be late for a new leader.
  [[nodiscard]] bool lacks_only_lease(const MetadataView& metadata) const {
    return awaits_renewal(metadata) && std::ranges::all_of(responses_, [&](const auto& part) {
             return part.error && has_to_ask_elsewhere(metadata, scope_.slots[part.slot].id,
                                                       to_kafka(part.error->code));
           });
  }
  bool await_lease(HandlerContext& context) {
    context.pending().set_deadline(token_,
                                   std::min(deadline_, context.now().mono + kLeasePollInterval));
    return false;
  }

  /// Our own limit is for those who take any answer: who asks for many bytes could wait for ever.
  [[nodiscard]] std::size_t answer_bytes_max() const {
    return bytes_min_ > 1 ? bytes_max_ : std::min(bytes_max_, owners_ * kFetchResponseBytes);
  }
  /// Where filling begins. As the client says (KIP-74), unless it is our own limit that ends an
  /// answer: so as not to starve the same partitions every time, it is then anywhere, by the token.
  /// A session sees to it by its own order.
  [[nodiscard]] std::size_t first_slot() const {
    constexpr std::uint64_t kSpread = 0x9E3779B97F4A7C15;  // 2^64 by the golden ratio
    if (scope_.session_id != 0 || has_small_client_limit_) return 0;
    return static_cast<std::size_t>((token_ * kSpread >> 32) % scope_.slots.size());
  }
  /// Slots as they are filled.
  [[nodiscard]] std::vector<std::size_t> order() const {
    std::vector<std::size_t> order(scope_.slots.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    if (!order.empty()) {
      const auto first = withheld_ ? *withheld_ : first_slot();
      std::rotate(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(first), order.end());
    }
    return order;
  }
  /// If the response has no records, returns the first partition whose batch was too large or found
  /// no memory. Its owner is then asked alone: it may wait for memory, and return a batch of any
  /// size.
  [[nodiscard]] std::optional<std::size_t> withheld_slot() const {
    std::optional<std::size_t> withheld;
    for (const std::size_t slot : order()) {
      if (!responses_[slot].records.empty()) return std::nullopt;
      if (responses_[slot].has_more && !withheld) withheld = slot;
    }
    return withheld;
  }
  /// Clients refuse answers that are much larger than they asked for: only the first batch may be.
  void cut_to_limit() {
    std::size_t bytes = 0;
    for (const std::size_t slot : order()) {
      PartitionFetchResult& part = responses_[slot];
      if (part.records.empty()) continue;
      if (bytes > 0 && bytes + part.records.size() > bytes_max_) {
        part.records = {};
        part.aborted.clear();
        part.has_more = true;
      }
      bytes += part.records.size();
    }
  }
  bool try_begin_wait(HandlerContext& context, State state) {
    if (context.counters().pending_fetch >= kWaitingFetchesMax ||
        context.counters().waiting_fetch_partitions >= context.limits().waiting_fetch_partitions())
      return false;
    context.counters().waiting_fetch_partitions += responses_.size();
    ++context.counters().pending_fetch;
    state_ = state;
    set_charge({});  // it counts among the waiting partitions instead
    return true;
  }
  bool watch(HandlerContext& context) {
    if (!try_begin_wait(context, State::kWaiting)) return false;
    std::uint64_t bytes = 0;
    std::map<ShardIndex, WatchRequest> watches;
    for (std::size_t slot = 0; slot < responses_.size(); ++slot) {
      bytes += bytes_with_records(responses_[slot]);
      responses_[slot].records = {};  // read again when there is more
      responses_[slot].aborted.clear();
      WatchRequest& watch = watches[context.owner_of(scope_.slots[slot].id)];
      watch.parts.emplace_back(scope_.slots[slot].id, responses_[slot].high_watermark);
      if (const auto loads = responses_[slot].remote_loads)
        watch.remote_loads = std::min(*loads, watch.remote_loads.value_or(*loads));
    }
    const std::uint64_t missing = bytes_min_ - bytes;
    for (auto& [shard, watch] : watches) {
      watch.reply_to = context.reply_address(token_);
      watch.bytes =
          owners_ == 1 ? missing : std::max<std::uint64_t>(1, missing / (owners_ * kGrowthParts));
      watching_.push_back(shard);
      context.send_to_shard(shard, std::move(watch));
    }
    return true;
  }

  void stop_watching(HandlerContext& context) {
    for (const ShardIndex shard : watching_)
      context.send_to_shard(shard, WatchCancel{context.reply_address(token_)});
    watching_.clear();
    --context.counters().pending_fetch;
    context.counters().waiting_fetch_partitions -= responses_.size();
  }

  [[nodiscard]] FetchResponse::PartitionData answer_of(std::size_t slot);
  void count(HandlerContext& context, const FetchSlot& slot,
             const FetchResponse::PartitionData& data) const;

  const Token token_;
  const MonotonicTime deadline_;
  const FetchScope scope_;
  std::vector<PartitionFetchResult> responses_;  // by slot
  const std::size_t bytes_max_;
  const std::uint64_t bytes_min_;
  const bool is_above_quota_;  // the response has offsets and errors, but no records
  const bool has_small_client_limit_;
  const bool read_committed_;
  const ConsumerLocation consumer_;
  State state_ = State::kReading;
  std::size_t owners_ = 0;
  std::size_t outstanding_ = 0;
  std::optional<std::size_t> withheld_;  // see withheld_slot()
  std::vector<ShardIndex> watching_;
};

FetchResponse::PartitionData PendingFetch::answer_of(std::size_t slot) {
  PartitionFetchResult& part = responses_[slot];
  FetchResponse::PartitionData data;
  data.partition_index = scope_.slots[slot].asked.key.partition;
  data.error_code = scope_.slots[slot].refusal;
  if (part.error) data.error_code = to_kafka(part.error->code);
  data.high_watermark = kNoOffset;
  data.aborted_transactions.reset();
  data.records = BytesChain();
  if (data.error_code != KafkaError::kNone) {
    if (data.error_code == KafkaError::kOffsetOutOfRange) data.log_start_offset = part.log_start;
    return data;
  }
  data.high_watermark = part.high_watermark;
  data.last_stable_offset = part.last_stable_offset;
  data.log_start_offset = part.log_start;
  if (read_committed_) {
    data.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& aborted : part.aborted)
      data.aborted_transactions->push_back({aborted.producer, aborted.first_offset, {}});
  }
  if (part.diverging && call_.version >= 12) {
    data.diverging_epoch.epoch = part.diverging->epoch;
    data.diverging_epoch.end_offset = part.diverging->end_offset;
  }
  data.preferred_read_replica = scope_.slots[slot].nearer;
  data.records = std::move(part.records);
  return data;
}

void PendingFetch::count(HandlerContext& context, const FetchSlot& slot,
                         const FetchResponse::PartitionData& data) const {
  if (slot.id.topic_id.is_zero()) return;
  TopicCounters& counters = context.topic_counters(slot.topic_name);
  ++counters.fetch_requests;
  if (data.error_code != KafkaError::kNone) ++counters.failed_fetch_requests;
  if (data.error_code == KafkaError::kOffsetOutOfRange) ++counters.fetches_out_of_range;
  counters.bytes_out += data.records->size();
  count_fetched_bytes(context, call_, slot.topic_name, data.records->size(), consumer_);
}

void PendingFetch::reply(HandlerContext& context, bool is_early) {
  FetchResponse response;
  response.error_code = scope_.error;
  response.session_id = scope_.session_id;
  FetchSession* const session = context.fetch_sessions().find(scope_.session_id);
  const bool has_records = std::any_of(responses_.begin(), responses_.end(),
                                       [](const auto& part) { return !part.records.empty(); });
  std::size_t record_bytes = 0;
  bool closes_connection = false;
  for (std::size_t slot = 0; slot < responses_.size(); ++slot) {
    const FetchSlot& one = scope_.slots[slot];
    FetchResponse::PartitionData data = answer_of(slot);
    record_bytes += data.records->size();
    note_charged_records(call_, *data.records);
    count(context, one, data);
    if (!has_records && has_to_ask_elsewhere(context.metadata(), one.id, data.error_code)) {
      closes_connection = may_reach_new_leader(context, call_);
      is_early = true;  // the consumer would fetch again at once
    }
    if (consumer_.needs_disconnect &&
        is_rejected_by_follower(context.metadata(), one, data.error_code))
      return context.close(
          call_, "this follower cannot serve the consumer, which has to return to the leader");
    add_leader_hint(context.metadata(), call_, kFetchHints, one.id, data, response.node_endpoints);
    const bool is_news =
        session == nullptr ||
        session->note_answer(one.asked.key, data.high_watermark, data.log_start_offset,
                             data.error_code != KafkaError::kNone, !data.records->empty()) ||
        responses_[slot].diverging.has_value() || one.nearer != kNoNode;
    if (scope_.is_incremental && !is_news) continue;
    if (response.responses.empty() || response.responses.back().topic != one.asked.key.topic ||
        response.responses.back().topic_id != one.asked.key.topic_id) {
      response.responses.emplace_back();
      response.responses.back().topic = one.asked.key.topic;
      response.responses.back().topic_id = one.asked.key.topic_id;
    }
    response.responses.back().partitions.push_back(std::move(data));
  }
  charge_fetched_bytes(context, call_, record_bytes);
  if (!is_early || has_records) return context.reply(call_, response);
  context.pending().add(context.pending().next_token(),
                        std::make_unique<DelayedFetchResponse>(call_, response, closes_connection),
                        std::min(deadline_, context.now().mono + kUnwatchedFetchDelay));
}

/// A replica of Kafka's own protocol: ours replicate between nodes, on another port.
bool is_follower(const FetchRequest& request) {
  return request.replica_id >= NodeId(0) || request.replica_state.replica_id >= NodeId(0);
}

void refuse_all(FetchScope& scope, KafkaError error) {
  scope.error = error;
  for (FetchSlot& slot : scope.slots) slot.refusal = error;
}

void serve_fetch(HandlerContext& context, FetchCall fetch) {
  auto& [call, request, deadline, bytes_max] = fetch;
  ConsumerLocation consumer = locate_consumer(context, call, request.rack_id);
  FetchScope scope;
  if (is_follower(request)) {
    request.session_id = 0;
    request.session_epoch = -1;
    scope = resolve_fetch_scope(context, call, request);
    refuse_all(scope, KafkaError::kClusterAuthorizationFailed);
  } else {
    scope = resolve_fetch_scope(context, call, request);
    choose_replicas(context.metadata(), call, consumer, scope);
  }
  const Token token = context.pending().next_token();
  auto fetching = std::make_unique<PendingFetch>(std::move(call), token, request, std::move(scope),
                                                 std::move(consumer), bytes_max, deadline);
  if (fetching->read(context)) {
    fetching->reply(context);
    return;
  }
  context.pending().add(token, std::move(fetching), deadline);
}

}  // namespace

void start_fetch(HandlerContext& context, Call call, FetchRequest request) {
  const Duration wait = std::clamp<Duration>(std::chrono::milliseconds(request.max_wait_ms),
                                             Duration(0), kFetchWaitMax);
  serve_within_quota(context, {std::move(call), std::move(request), context.now().mono + wait},
                     serve_fetch);
}

}  // namespace millrace::broker
