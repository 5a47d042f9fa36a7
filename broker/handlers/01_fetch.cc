#include "broker/handlers/01_fetch.h"

#include <algorithm>
#include <set>

#include "broker/handler_support/disconnects.h"
#include "broker/handler_support/fetch_admission.h"
#include "broker/handler_support/fetch_quota.h"
#include "broker/handler_support/fetch_response.h"
#include "broker/handler_support/fetch_scope.h"
#include "broker/handler_support/leader_hints.h"
#include "broker/handler_support/read_replicas.h"
#include "broker/limits.h"
#include "broker/requests/error_map.h"

/// Fetch: reads the partitions of the request's session that are not idle. With too few bytes, it
/// waits until the session's watches report enough changes or the max wait ends, and reads again.
namespace millrace::broker {

namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::KafkaError;

constexpr std::int8_t kReadCommitted = 1;
constexpr Duration kLeasePollInterval = std::chrono::milliseconds(100);

/// What counts towards min.bytes. A consumer that ignores an empty batch fetches the same offset
/// again, and would never pause if that ended the wait.
std::size_t bytes_with_records(const PartitionFetchResult& part) {
  return part.has_only_empty_batch ? 0 : part.records.size();
}

/// An empty response that is held back, so that its consumer does not fetch again at once. Encoded,
/// it takes far less memory than the fetch.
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

/// A replica of Kafka's own protocol: ours replicate between nodes, on another port.
bool is_follower(const FetchRequest& request) {
  return request.replica_id >= NodeId(0) || request.replica_state.replica_id >= NodeId(0);
}

/// States: kReading until every owner has responded. The fetch then replies, or is kWaiting until
/// the watches have reported enough changes (back to kReading) or the deadline comes.
/// kAwaitingLease ends with another read too. The fetch uses its session until it has replied.
class PendingFetch final : public PendingRequest {
 public:
  PendingFetch(HandlerContext& context, FetchCall&& fetch, Token token, FetchScope scope)
      : PendingRequest(std::move(fetch.call)),
        token_(token),
        deadline_(fetch.deadline),
        scope_(scope),
        session_(*scope.session),
        bytes_max_(std::min<std::size_t>(
            fetch.bytes_max, static_cast<std::size_t>(std::max(0, fetch.request.max_bytes)))),
        bytes_min_(std::min<std::uint64_t>(
            bytes_max_, static_cast<std::uint64_t>(std::max(0, fetch.request.min_bytes)))),
        is_above_quota_(fetch.bytes_max == 0),
        has_small_client_limit_(std::cmp_less_equal(fetch.request.max_bytes, kFetchResponseBytes)),
        read_committed_(fetch.request.isolation_level == kReadCommitted),
        consumer_(locate_consumer(context, call_, fetch.request.rack_id, session_)) {}

  /// Returns true if the fetch has replied already.
  bool start(HandlerContext& context) {
    session_.set_terms({context.metadata().generation(), call_.id.connection,
                        call_.context.principal, consumer_.rack, bytes_min_, call_.version,
                        read_committed_, consumer_.has_client_rack, consumer_.is_known_client},
                       context.now().mono);
    const bool may_wait = bytes_min_ > 0 && context.now().mono < deadline_;
    // The report of an acknowledged record may still be on its way from another shard.
    if (!may_wait) session_.activate_all();
    needs_watches_ = may_wait || context.fetch_sessions().is_kept(session_);
    select_slots();
    for (const SlotRead& read : reads_) {
      FetchSlot& slot = session_.slot(read.index);
      resolve_slot(context, call_, slot);
      if (scope_.error != KafkaError::kNone) slot.refusal = scope_.error;
      choose_replica(context.metadata(), call_, consumer_, slot);
    }
    return request_reads(context);
  }

  bool on_any_response(HandlerContext& context, AnyResponse response) override {
    if (auto* const typed = response.get_if<ShardFetchResponse>())
      return on_response(context, *typed);
    // A WatchFired, which the session has counted.
    if (state_ != State::kWaiting || !has_enough_changes()) return false;
    stop_waiting(context);
    return read_again(context);
  }

  bool on_deadline(HandlerContext& context) override {
    if (state_ == State::kReading) return false;  // on_reads_done() checks the time
    const bool awaited_lease = state_ == State::kAwaitingLease;
    if (awaited_lease && context.now().mono < deadline_ && awaits_renewal(context.metadata()))
      return await_lease(context);
    stop_waiting(context);
    if (awaited_lease) {
      context.pending().set_deadline(token_, deadline_);
      return read_again(context);
    }
    // Less than min.bytes may have come, and try_wait() has dropped an empty batch.
    if (bytes_min_ > 1 || std::ranges::any_of(reads_, [](const SlotRead& read) {
          return read.result.has_only_empty_batch;
        }))
      return read_again(context);
    return reply(context);
  }

  void on_abandoned(HandlerContext& context) override {
    if (state_ == State::kReading) {
      std::set<ShardIndex> owners;
      for (const SlotRead& read : reads_) {
        const FetchSlot& slot = session_.slot(read.index);
        if (slot.refusal == KafkaError::kNone) owners.insert(context.owner_of(slot.id));
      }
      for (const ShardIndex owner : owners)
        context.send_to_shard(owner, ShardFetchCancel{context.reply_address(token_)});
    } else {
      stop_waiting(context);
    }
    context.fetch_sessions().release(session_);
  }

 private:
  enum class State { kReading, kWaiting, kAwaitingLease };

  void select_slots() {
    const std::vector<SlotIndex> slots = session_.begin_read();
    reads_.clear();
    reads_.reserve(slots.size());
    for (const SlotIndex index : slots) reads_.emplace_back().index = index;
  }

  bool read_again(HandlerContext& context) {
    // The owners notice a lost lease one after the other, but lacks_only_lease() needs all errors.
    if (context.metadata().generation() != session_.terms().metadata_generation)
      session_.activate_all();
    select_slots();
    return request_reads(context);
  }

  bool request_reads(HandlerContext& context) {
    state_ = State::kReading;
    absl::InlinedVector<std::pair<ShardIndex, ShardFetchRequest>, 2> requests;
    for (std::size_t step = 0; step < reads_.size(); ++step) {
      const std::size_t position = position_at(step);
      const SlotIndex index = reads_[position].index;
      const FetchSlot& slot = session_.slot(index);
      if (slot.refusal != KafkaError::kNone) continue;
      const ShardIndex owner = context.owner_of(slot.id);
      auto request =
          std::ranges::find(requests, owner, [](const auto& each) { return each.first; });
      if (request == requests.end()) {
        if (withheld_ && !requests.empty()) continue;
        request = requests.emplace(request, owner, ShardFetchRequest());
      }
      request->second.parts.push_back(
          {static_cast<std::uint32_t>(position), slot.id, slot.position.current_leader_epoch,
           slot.position.last_fetched_epoch, slot.position.offset,
           static_cast<std::size_t>(std::max(0, slot.max_bytes)), slot.nearer != kNoNode, index});
    }
    outstanding_ = requests.size();
    if (requests.empty()) return on_reads_done(context);
    set_charge({context.config().fetch_memory, reads_.size() * kFetchStateBytes});
    if (!withheld_) owners_ = outstanding_;
    for (auto& [owner, request] : requests)
      send(context, owner, std::move(request), owner == requests.front().first);
    return false;
  }

  void send(HandlerContext& context, ShardIndex owner, ShardFetchRequest request, bool is_first) {
    request.reply_to = context.reply_address(token_);
    request.max_bytes = std::max<std::size_t>(1, response_bytes_max() / owners_);
    // One batch goes into a response whatever its size, or it could never be read.
    request.first_batch_bytes_max = is_first && !is_above_quota_ ? SIZE_MAX : bytes_max_ / owners_;
    request.read_committed = read_committed_;
    request.from_follower = consumer_.may_read_follower();
    request.leaves_range_errors_to_leader =
        consumer_.is_redirected_unasked || !consumer_.has_client_rack;
    request.hides_empty_batches = true;
    request.follows_leader = !consumer_.may_be_redirected;
    request.memory = withheld_ ? FetchMemory::kAwaited : FetchMemory::kIfFree;
    if (needs_watches_) {
      request.watch_token = session_.token();
      request.watch_bytes = bytes_min_;
      context.fetch_sessions().add_owner(session_, owner);
    }
    context.send_to_shard(owner, std::move(request));
  }

  bool on_response(HandlerContext& context, ShardFetchResponse& response) {
    CHECK(state_ == State::kReading && outstanding_ > 0);
    for (PartitionFetchResult& part : response.parts) {
      if (part.is_loading) part.error.reset();  // the fetch waits, as for new records
      reads_[part.slot].result = std::move(part);
    }
    if (--outstanding_ > 0) return false;
    if (!withheld_ && !is_above_quota_ && (withheld_ = withheld_position()))
      return request_reads(context);
    return on_reads_done(context);
  }

  bool on_reads_done(HandlerContext& context) {
    cut_to_limit();
    withheld_.reset();
    bytes_read_ = 0;
    for (const auto& [index, result] : reads_) {
      session_.on_read(index, result);
      bytes_read_ += bytes_with_records(result);
    }
    if (context.now().mono >= deadline_) return reply(context);
    if (lacks_only_lease(context.metadata()) && try_begin_wait(context, State::kAwaitingLease))
      return await_lease(context);
    if (is_enough()) return reply(context);
    if (has_enough_changes()) return read_again(context);
    return !try_wait(context) && reply(context, /*is_early=*/true);
  }

  /// An error ends the wait, and so does a partition that has more than its part of a response may
  /// take.
  [[nodiscard]] bool is_enough() const {
    return bytes_read_ >= bytes_min_ || std::ranges::any_of(reads_, [&](const SlotRead& read) {
             const FetchSlot& slot = session_.slot(read.index);
             return slot.refusal != KafkaError::kNone || slot.nearer != kNoNode ||
                    read.result.error || read.result.diverging || read.result.has_more;
           });
  }
  /// Requires: the last read was not enough.
  [[nodiscard]] bool has_enough_changes() const {
    return session_.changed_bytes() >= bytes_min_ - bytes_read_;
  }

  /// Whether every partition has an error that a renewal of the lease may end. Consumers back off
  /// longer after each error, and would be late for a new leader.
  [[nodiscard]] bool lacks_only_lease(const MetadataView& metadata) const {
    return awaits_renewal(metadata) && reads_.size() == session_.size() &&
           std::ranges::all_of(reads_, [&](const SlotRead& read) {
             return read.result.error &&
                    has_to_ask_elsewhere(metadata, session_.slot(read.index).id,
                                         to_kafka(read.result.error->code));
           });
  }
  bool await_lease(HandlerContext& context) {
    context.pending().set_deadline(token_,
                                   std::min(deadline_, context.now().mono + kLeasePollInterval));
    return false;
  }

  /// Our own limit is for clients that accept any response. One with a large min.bytes could wait
  /// for ever.
  [[nodiscard]] std::size_t response_bytes_max() const {
    return bytes_min_ > 1 ? bytes_max_ : std::min(bytes_max_, owners_ * kFetchResponseBytes);
  }
  /// Returns the position in `reads_` that is filled in this step. Filling begins where the client
  /// says (KIP-74), unless it is our own limit that ends a response. It then begins anywhere, by
  /// the token, so that the same partitions do not starve every time. A session with an id ensures
  /// that by its own order.
  [[nodiscard]] std::size_t position_at(std::size_t step) const {
    constexpr std::uint64_t kSpread = 0x9E3779B97F4A7C15;  // 2^64 by the golden ratio
    const bool keeps_order = scope_.session_id != 0 || has_small_client_limit_;
    const std::size_t first = withheld_.value_or(keeps_order ? 0 : token_ * kSpread >> 32);
    return (first + step) % reads_.size();
  }
  /// If the response has no records, returns the first partition whose batch was too large or found
  /// no memory. Only its owner then reads again: it may wait for memory, and return a batch of any
  /// size.
  [[nodiscard]] std::optional<std::size_t> withheld_position() const {
    std::optional<std::size_t> withheld;
    for (std::size_t step = 0; step < reads_.size(); ++step) {
      const PartitionFetchResult& result = reads_[position_at(step)].result;
      if (!result.records.empty()) return std::nullopt;
      if (result.has_more && !withheld) withheld = position_at(step);
    }
    return withheld;
  }
  /// Clients refuse responses that are much larger than they requested: only the first batch may
  /// be.
  void cut_to_limit() {
    std::size_t bytes = 0;
    for (std::size_t step = 0; step < reads_.size(); ++step) {
      PartitionFetchResult& part = reads_[position_at(step)].result;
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
    context.counters().waiting_fetch_partitions += session_.size();
    ++context.counters().pending_fetch;
    state_ = state;
    set_charge({});  // it counts among the waiting partitions instead
    return true;
  }
  bool try_wait(HandlerContext& context) {
    if (!try_begin_wait(context, State::kWaiting)) return false;
    for (SlotRead& read : reads_) {
      read.result.records = {};  // read again when there is more
      read.result.aborted.clear();
    }
    return true;
  }
  void stop_waiting(HandlerContext& context) {
    --context.counters().pending_fetch;
    context.counters().waiting_fetch_partitions -= session_.size();
  }

  /// Returns true. A response without records is delayed if it `is_early`, or if its consumer has
  /// yet to find the leader or its new epoch.
  bool reply(HandlerContext& context, bool is_early = false) {
    const BuiltFetchResponse built =
        build_fetch_response(context, call_, consumer_, scope_, reads_);
    context.fetch_sessions().release(session_);
    const bool has_to_leave = built.record_bytes == 0 && built.has_to_ask_elsewhere;
    const bool closes_connection = has_to_leave && may_reach_new_leader(context, call_);
    if (built.is_rejected_by_follower && consumer_.needs_disconnect) {
      context.close(call_,
                    "this follower cannot serve the consumer, which has to return to the leader");
      return true;
    }
    charge_fetched_bytes(context, call_, built.record_bytes);
    if (built.record_bytes > 0 || !(is_early || has_to_leave || built.awaits_new_epoch)) {
      context.reply(call_, built.response);
    } else {
      const auto delay = is_early || has_to_leave ? kUnwatchedFetchDelay : kLeaderHintFetchDelay;
      context.pending().add(
          context.pending().next_token(),
          std::make_unique<DelayedFetchResponse>(call_, built.response, closes_connection),
          std::min(deadline_, context.now().mono + delay));
    }
    return true;
  }

  const Token token_;
  const MonotonicTime deadline_;
  const FetchScope scope_;
  FetchSession& session_;
  const std::size_t bytes_max_;
  const std::uint64_t bytes_min_;
  const bool is_above_quota_;  // the response has offsets and errors, but no records
  const bool has_small_client_limit_;
  const bool read_committed_;
  const ConsumerLocation consumer_;
  bool needs_watches_ = true;
  State state_ = State::kReading;
  std::vector<SlotRead> reads_;   // the slots of the last read
  std::uint64_t bytes_read_ = 0;  // by it, towards min.bytes
  std::size_t owners_ = 0;
  std::size_t outstanding_ = 0;
  std::optional<std::size_t> withheld_;  // see withheld_position()
};

void serve_fetch(HandlerContext& context, FetchCall&& fetch) {
  FetchRequest& request = fetch.request;
  const bool is_refused = is_follower(request);
  if (is_refused) {
    request.session_id = 0;
    request.session_epoch = -1;
  }
  const Token token = context.pending().next_token();
  const bool may_wait = request.max_wait_ms > 0 && request.min_bytes > 0 && !is_refused;
  FetchScope scope = resolve_fetch_scope(context, fetch.call, token, request, may_wait);
  if (is_refused) scope.error = KafkaError::kClusterAuthorizationFailed;
  if (scope.session == nullptr) {
    FetchResponse response;
    response.error_code = scope.error;
    return context.reply(fetch.call, response);
  }
  const MonotonicTime deadline = fetch.deadline;
  auto pending = std::make_unique<PendingFetch>(context, std::move(fetch), token, scope);
  if (!pending->start(context)) context.pending().add(token, std::move(pending), deadline);
}

}  // namespace

void start_fetch(HandlerContext& context, Call call, FetchRequest request) {
  context.abandoned_lookups().forget(call.id.connection);
  const Duration wait = std::clamp<Duration>(std::chrono::milliseconds(request.max_wait_ms),
                                             Duration(0), kFetchWaitMax);
  admit_and_serve(context, {std::move(call), std::move(request), context.now().mono + wait},
                  serve_fetch);
}

}  // namespace millrace::broker
