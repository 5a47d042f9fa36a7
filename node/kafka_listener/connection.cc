#include "node/kafka_listener/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace millrace::node {
namespace {

/// Bytes that one connection may receive before the others of its loop get their turn.
constexpr std::size_t kReadBytesPerTurn = 2 << 20;
constexpr std::size_t kPiecesPerWrite = 64;

std::optional<kafka::ApiKey> api_of(const SharedBytes& frame) {
  if (frame.size() < sizeof(std::int16_t)) return std::nullopt;
  return static_cast<kafka::ApiKey>(load_be<std::int16_t>(frame.data()));
}

/// Whether a request may begin while earlier ones of the same API wait for their commit. These
/// reach the log of each partition in the order of their dispatch, and read nothing else.
bool overlaps_with_itself(std::optional<kafka::ApiKey> api) {
  return api == kafka::ApiKey::kProduce || api == kafka::ApiKey::kOffsetCommit;
}

/// A sender is prompt if its last large request arrived within this time, or this one is so small.
constexpr std::chrono::seconds kPromptTime{1};
constexpr std::size_t kPromptBytes = 128 << 10;
/// The large responses that may be in the making at once, before their sizes are known.
constexpr std::uint64_t kUnsizedResponsesMax = 32;

/// A client that looks up less often is urgent, so that its records do not wait behind a storm.
constexpr std::chrono::seconds kRareLookupInterval{1};

bool is_fetch(std::optional<kafka::ApiKey> api) {
  return api == kafka::ApiKey::kFetch || api == kafka::ApiKey::kShareFetch;
}

/// Whether the response may be far larger than the request.
bool has_large_response(std::optional<kafka::ApiKey> api) {
  using enum kafka::ApiKey;
  constexpr std::array kLarge{kMetadata,
                              kOffsetFetch,
                              kDescribeGroups,
                              kListGroups,
                              kDescribeAcls,
                              kDescribeConfigs,
                              kDescribeLogDirs,
                              kDescribeClientQuotas,
                              kDescribeUserScramCredentials,
                              kDescribeProducers,
                              kDescribeTransactions,
                              kListTransactions,
                              kConsumerGroupDescribe,
                              kDescribeTopicPartitions,
                              kShareGroupDescribe,
                              kDescribeShareGroupOffsets};
  return api && std::ranges::count(kLarge, *api) > 0;
}

/// The budget that must have room before such a request starts.
std::optional<MemoryUse> memory_use_of(std::optional<kafka::ApiKey> api) {
  if (api == kafka::ApiKey::kProduce) return MemoryUse::kAppends;
  if (is_fetch(api)) return MemoryUse::kFetches;
  return has_large_response(api) ? std::optional(MemoryUse::kResponses) : std::nullopt;
}

}  // namespace

Connection::Connection(broker::ConnectionId id, std::unique_ptr<ByteStream> stream,
                       ConnectionHost& host, std::shared_ptr<BlockPool> pool,
                       broker::RequestContext context)
    : id_(id),
      stream_(std::move(stream)),
      host_(host),
      reader_(std::move(pool), host.memory()),
      quota_(host.quotas()),
      reply_charge_(host.memory()[reply_use_], 0),
      context_(std::move(context)),
      opened_at_(host.now()),
      last_activity_(opened_at_) {
  context_.quota = &quota_;
  stream_->set_events(this);
}

Connection::~Connection() {
  stream_->close();
}

void Connection::start() {
  continue_reading();
}

void Connection::on_readable() {
  read_armed_ = false;
  if (farewell_ == Farewell::kWaiting) {
    discard_input();
    return;
  }
  for (std::size_t bytes = 0; !closed_ && may_read() && bytes < kReadBytesPerTurn;) {
    const std::size_t got = read_once();
    if (got == 0) break;
    bytes += got;
  }
  if (!closed_) continue_reading();
}

/// How much was received, or 0 when there is no more now.
std::size_t Connection::read_once() {
  if (reader_.wants_reservation() && may_reserve()) try_reserve();
  const bool was_reserved = reader_.reservation().has_value();
  const auto scratch = host_.scratch();
  std::array<iovec, 2> buffers;
  const int used = reader_.next_buffers(scratch, buffers);
  std::size_t asked = 0;
  for (int i = 0; i < used; ++i) asked += buffers[i].iov_len;
  const MonotonicTime began = host_.now();
  const auto outcome = stream_->read({buffers.data(), static_cast<std::size_t>(used)});
  switch (outcome.kind) {
    case IoOutcome::Kind::kWouldBlock:
      return 0;
    case IoOutcome::Kind::kEnd:
      if (reader_.is_inside_frame()) {
        close(CloseKind::kError, "the client closed the connection in the middle of a request");
      } else {
        close(CloseKind::kPeer, "closed by the client");
      }
      return 0;
    case IoOutcome::Kind::kFailed:
      close(outcome.reason.empty() ? CloseKind::kPeer : CloseKind::kError, outcome.error_text());
      return 0;
    case IoOutcome::Kind::kBytes:
      break;
  }
  if (auto principal = stream_->take_principal()) context_.principal = *std::move(principal);
  const std::size_t frames_before = waiting_.size();
  if (auto status = reader_.commit(scratch, outcome.bytes, frame_bounds(), waiting_); !status) {
    close(CloseKind::kError, status.error().message);
    return 0;
  }
  received_at_ = last_activity_ = host_.now();
  if (was_reserved)
    is_prompt_ = !reader_.reservation() && received_at_ - reserved_at_ <= kPromptTime;
  quota_.add_request_time(received_at_ - began);
  if (waiting_.size() != frames_before || !reader_.is_inside_frame()) receiving_.end();
  if (reader_.is_inside_frame()) receiving_.begin(last_activity_);
  receiving_.moved(outcome.bytes, last_activity_);
  dispatch();
  return outcome.bytes == asked ? outcome.bytes : 0;
}

FrameBounds Connection::frame_bounds() const {
  const auto& limits = host_.limits();
  if (context_.is_authenticated)
    return {.bytes_max = limits.request_bytes_max, .limit_name = limits.request_limit_name};
  return {.bytes_max = limits.unauthenticated_request_bytes_max,
          .bytes_min = 0,
          .limit_name = "before authentication"};
}

void Connection::dispatch() {
  while (!closed_ && !draining_ && !waiting_.empty() && may_dispatch(waiting_.front()) &&
         try_admit(waiting_.front())) {
    const MonotonicTime began = host_.now();
    // Requests that wait for a quota must leave memory to the other clients.
    const MemoryBudget& requests = *host_.memory()[MemoryUse::kRequests];
    const bool may_hold = requests.used() < requests.limit() / 4 * 3;
    if (context_.is_authenticated &&
        !quota_.admit(waiting_.front().view(), context_.principal, may_hold, began))
      return;
    auto frame = std::move(waiting_.front());
    waiting_.pop_front();
    last_api_ = api_of(frame);
    const auto sequence = replies_.open(frame.size());
    update_reply_charge();
    timer_.on_dispatch(frame.view(), received_at_, began);
    host_.handler().on_request({id_, sequence}, context_, std::move(frame));
    const MonotonicTime handled = host_.now();
    timer_.on_handled(handled);
    host_.on_request(handled);
    if (has_large_response(last_api_)) {
      host_.lookup_time().charge(began, handled);
      last_lookup_at_ = handled;
    }
    quota_.add_request_time(handled - began);
  }
}

bool Connection::may_dispatch(const SharedBytes& frame) const {
  if (replies_.in_flight() == 0) return true;
  if (!context_.is_authenticated) return false;
  const auto api = api_of(frame);
  if (replies_.unanswered() > 0 && (api != last_api_ || !overlaps_with_itself(api))) return false;
  const auto& limits = host_.limits();
  return !is_fetch(api) && replies_.in_flight() < limits.in_flight_requests_max &&
         replies_.request_bytes() + frame.size() <= limits.in_flight_bytes_max &&
         replies_.unwritten_bytes() < limits.in_flight_bytes_max;
}

bool Connection::try_admit(const SharedBytes& frame) {
  if (awaited_) return false;
  const auto use = memory_use_of(api_of(frame));
  if (!use || std::exchange(is_admitted_, false) ||
      (!host_.has_waiters(*use) && has_room_for(*use)))
    return true;
  await(*use);
  return false;
}

bool Connection::has_room_for(MemoryUse use) {
  return (use != MemoryUse::kResponses || host_.lookup_time().has_time(host_.now())) &&
         host_.memory()[use]->try_admit();
}

void Connection::await(MemoryUse use) {
  awaited_ = use;
  const bool is_urgent = use == MemoryUse::kResponses && last_lookup_at_ &&
                         host_.now() - *last_lookup_at_ >= kRareLookupInterval;
  host_.resume_later(*this, use, is_urgent);
}

void Connection::update_reply_charge() {
  const MemoryUse use = is_fetch(last_api_) ? MemoryUse::kFetches : MemoryUse::kResponses;
  if (reply_charge_.bytes() == 0 && std::exchange(reply_use_, use) != use)
    reply_charge_ = {host_.memory()[use], 0};
  // Metadata is made at once, unless it waits for a new topic.
  const bool is_unsized = replies_.unanswered() > 0 && last_api_ != kafka::ApiKey::kMetadata &&
                          memory_use_of(last_api_) == MemoryUse::kResponses;
  reply_charge_.resize(replies_.uncharged_bytes() +
                       (is_unsized ? host_.memory()[use]->limit() / kUnsizedResponsesMax : 0));
}

/// A request would hold its memory for long behind a fetch that waits, or a response that is not
/// read.
bool Connection::may_reserve() const {
  return !write_armed_ && (replies_.unanswered() == 0 || overlaps_with_itself(last_api_));
}

MemoryUse Connection::request_queue() const {
  const std::size_t bytes = reader_.frame_bytes();
  const bool is_prompt = (is_prompt_ || bytes <= kPromptBytes) &&
                         bytes <= host_.memory()[MemoryUse::kPromptRequests]->limit() / 2;
  return is_prompt ? MemoryUse::kPromptRequests : MemoryUse::kRequests;
}

/// A sender that may be slow leaves half of the budget for prompt requests free.
bool Connection::try_reserve() {
  const auto reserve_in = [&](MemoryUse use) {
    return (awaited_ == use || !host_.has_waiters(use)) && reader_.try_reserve(use);
  };
  const MemoryBudget& prompt = *host_.memory()[MemoryUse::kPromptRequests];
  const bool may_use_prompt = request_queue() == MemoryUse::kPromptRequests ||
                              prompt.used() + reader_.frame_bytes() <= prompt.limit() / 2;
  reserved_at_ = host_.now();
  return reserve_in(MemoryUse::kRequests) ||
         (may_use_prompt && reserve_in(MemoryUse::kPromptRequests));
}

/// While the memory for requests is used up, a connection has one request at a time.
bool Connection::may_read() const {
  return !draining_ && waiting_.empty() && !quota_.throttled_until() &&
         !reader_.needs_reservation() &&
         (reader_.reservation() || replies_.in_flight() == 0 ||
          host_.memory()[MemoryUse::kRequests]->available() > 0);
}

void Connection::continue_reading() {
  if (closed_ || draining_) return;
  if (const auto& until = quota_.throttled_until()) {
    receiving_.end();
    if (std::exchange(throttle_timer_, until) != until) host_.end_throttle_at(*this, *until);
    return;
  }
  if (read_armed_) return;
  if (waiting_.empty() && reader_.needs_reservation() && !awaited_ && may_reserve() &&
      !try_reserve())
    await(request_queue());
  if (!may_read()) {
    receiving_.end();  // it is us who keep the client waiting
    return;
  }
  if (reader_.is_inside_frame()) {
    receiving_.begin(host_.now());
    stream_->on_partial_request();
  }
  read_armed_ = true;
  stream_->wait_readable();
}

bool Connection::try_resume() {
  if (draining_) return true;
  if (waiting_.empty() ? !try_reserve() : !has_room_for(*awaited_)) return false;
  awaited_.reset();
  is_admitted_ = !waiting_.empty();
  dispatch();
  continue_reading();
  return true;
}

void Connection::release_unused_memory(MonotonicTime now) {
  if (receiving_.pause(now) >= host_.limits().reservation_timeout)
    reader_.maybe_release_reservation();
}

void Connection::close_if_blocking(Starvation starvation, MonotonicTime now) {
  const auto has_paused = [&](const ProgressWindow& transfer) {
    return transfer.is_on() && transfer.pause(now) >= host_.limits().starvation_timeout;
  };
  const bool blocks_responses = starvation[reply_use_] || (reply_use_ == MemoryUse::kFetches &&
                                                           starvation[MemoryUse::kRecords]);
  if (reader_.reservation() && starvation[*reader_.reservation()] && has_paused(receiving_)) {
    close(CloseKind::kError,
          fmt::format("the client has stopped after {} of the {} bytes of a request, and other "
                      "clients need the memory (millrace.inflight.bytes)",
                      reader_.received_bytes(), reader_.frame_bytes()));
  } else if (blocks_responses && has_paused(sending_)) {
    close(CloseKind::kError,
          fmt::format("the client does not read its responses: {} bytes wait, and other clients "
                      "need the memory (millrace.inflight.bytes)",
                      replies_.unwritten_bytes()));
  }
}

void Connection::end_throttle(MonotonicTime now) {
  if (closed_ || !quota_.end_throttle(now)) return;
  throttle_timer_.reset();
  last_activity_ = now;
  dispatch();
  continue_reading();
}

void Connection::reply(std::uint64_t sequence, broker::Reply reply) {
  if (closed_) return;
  if (reply.kind == broker::Reply::Kind::kClose) {
    if (!write_armed_) write_replies();  // a producer would resend what these acknowledge
    if (!closed_) close(CloseKind::kError, reply.reason);
    return;
  }
  if (reply.principal) {
    context_.principal = std::move(*reply.principal);
    context_.is_authenticated = true;
  }
  if (reply.is_last) {
    stop_taking_requests();
    const bool waits = reply.kind == broker::Reply::Kind::kSend && reply.reason.empty();
    farewell_ = waits ? Farewell::kWaitForClient : Farewell::kClose;
    close_reason_ = std::move(reply.reason);
  }
  replies_.fill(sequence, std::move(reply));
  timer_.on_reply(sequence, host_.now());
  update_reply_charge();
  if (flush_scheduled_) return;
  flush_scheduled_ = true;
  host_.flush_later(*this);
}

/// Writes until the socket is full.
void Connection::write_replies() {
  while (!closed_ && replies_.has_output()) {
    std::array<iovec, kPiecesPerWrite> pieces;
    const std::size_t used = replies_.gather(pieces);
    std::size_t asked = 0;
    for (std::size_t i = 0; i < used; ++i) asked += pieces[i].iov_len;
    const auto outcome = stream_->write({pieces.data(), used});
    if (outcome.kind == IoOutcome::Kind::kFailed) {
      close(outcome.reason.empty() ? CloseKind::kPeer : CloseKind::kError, outcome.error_text());
      return;
    }
    last_activity_ = host_.now();
    replies_.written(outcome.bytes);
    sending_.begin(last_activity_);
    sending_.moved(outcome.bytes, last_activity_);
    update_reply_charge();
    if (outcome.bytes < asked) {
      if (!std::exchange(write_armed_, true)) stream_->wait_writable();
      return;
    }
  }
}

void Connection::flush() {
  flush_scheduled_ = false;
  const MonotonicTime began = host_.now();
  if (!write_armed_) write_replies();
  if (closed_) return;
  quota_.add_request_time(std::max(began, last_activity_) - began);
  if (has_large_response(last_api_))
    host_.lookup_time().charge(began, std::max(began, last_activity_));
  timer_.on_write({began, std::max(began, last_activity_), replies_.in_flight()}, host_.times());
  if (!replies_.has_output()) sending_.end();
  dispatch();
  continue_reading();
  close_if_drained();
}

void Connection::on_writable() {
  write_armed_ = false;
  flush();
}

void Connection::sweep(MonotonicTime now) {
  end_throttle(now);  // the quotas may have changed
  if (write_armed_) {
    // The kernel reports a socket as writable only when much of its buffer is free, so a slow
    // reader would look stalled.
    write_replies();
    flush();
  }
  if (closed_) return;
  const auto& limits = host_.limits();
  if (farewell_ == Farewell::kWaiting) {
    if (now - last_activity_ >= limits.farewell_timeout) close(CloseKind::kPeer, "refused");
  } else if (!context_.is_authenticated && now - opened_at_ >= limits.login_timeout) {
    close(CloseKind::kError,
          fmt::format(
              "the client did not log in within {} s",
              std::chrono::duration_cast<std::chrono::seconds>(limits.login_timeout).count()));
  } else if (quota_.throttle_time(now) > kFirstRequestWaitMax && stream_->has_peer_closed()) {
    // After a shorter delay the node still serves the remaining requests, because a producer with
    // acks=0 disconnects without waiting for them.
    close(CloseKind::kPeer, "closed by the throttled client");
  } else if (receiving_.has_stalled(now, limits)) {
    close(CloseKind::kError, fmt::format("the client sends a request too slowly: {} of {} bytes",
                                         reader_.received_bytes(), reader_.frame_bytes()));
  } else if (sending_.has_stalled(now, limits)) {
    close(CloseKind::kError, fmt::format("the client does not read its responses: {} bytes wait",
                                         replies_.unwritten_bytes()));
  } else if (replies_.in_flight() == 0 && !reader_.is_inside_frame() && waiting_.empty() &&
             !quota_.throttled_until() && now - last_activity_ >= limits.idle_timeout) {
    close(CloseKind::kIdle, "idle");
  }
}

void Connection::drain() {
  stop_taking_requests();
  farewell_ = Farewell::kStop;
  close_if_drained();
}

void Connection::stop_taking_requests() {
  draining_ = true;
  waiting_.clear();
  receiving_.end();
}

void Connection::close_if_drained() {
  if (!draining_ || closed_ || replies_.in_flight() > 0) return;
  if (farewell_ == Farewell::kStop) {
    close(CloseKind::kStop, "the node stops");
  } else if (farewell_ == Farewell::kClose) {
    close_reason_.empty() ? close(CloseKind::kPeer, "refused")
                          : close(CloseKind::kError, close_reason_);
  } else if (farewell_ == Farewell::kWaitForClient) {
    farewell_ = Farewell::kWaiting;
    last_activity_ = host_.now();
    discard_input();
  }
}

/// A socket that is closed with unread input resets the connection, and the client may lose what it
/// was told last. So the client closes first, or has its time.
void Connection::discard_input() {
  for (std::size_t bytes = 0; bytes < kReadBytesPerTurn;) {
    const auto scratch = host_.scratch();
    iovec into{scratch.data(), scratch.size()};
    const auto outcome = stream_->read({&into, 1});
    if (outcome.kind == IoOutcome::Kind::kWouldBlock) break;
    if (outcome.kind != IoOutcome::Kind::kBytes) {
      close(CloseKind::kPeer, "refused");
      return;
    }
    bytes += outcome.bytes;
  }
  if (!std::exchange(read_armed_, true)) stream_->wait_readable();
}

void Connection::close(CloseKind kind, const std::string& reason) {
  if (closed_) return;
  closed_ = true;
  quota_.on_closed(host_.now());
  stream_->close();
  host_.on_closed(*this, kind, reason);
}

}  // namespace millrace::node
