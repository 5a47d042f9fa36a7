#pragma once

#include <fmt/format.h>

#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/zone_traffic.h"
#include "broker/fetch/session_cache.h"
#include "broker/limits.h"
#include "broker/partition/messages.h"
#include "broker/requests/abandoned_lookups.h"
#include "broker/requests/access.h"
#include "broker/requests/api_entry.h"
#include "broker/requests/client_sessions.h"
#include "broker/requests/pending_requests.h"
#include "broker/requests/producer_id_manager.h"
#include "broker/requests/record_check_queue.h"
#include "broker/shard_context.h"
#include "broker/telemetry/telemetry_sessions.h"
#include "controller/metadata/command.h"
#include "proto/kafka/codec/frame.h"

namespace millrace::broker {

/// Whether the request is AlterUserScramCredentials, which may change the credentials with which
/// its own client has authenticated.
inline bool alters_credentials(const Call& call) {
  return call.api->key == kafka::ApiKey::kAlterUserScramCredentials;
}

/// Everything that the handler of an API may use: the shard's metadata, the state of clients and
/// pending requests, and the ways to send internal requests and to reply. A handler has to reply
/// exactly once to each request, unless the connection closes first. Owned by the
/// RequestDispatcher.
class HandlerContext {
 public:
  /// Both arguments outlive the context.
  HandlerContext(ShardContext& shard, std::span<const ApiEntry> apis);

  [[nodiscard]] Now now() const { return shard_.now; }
  [[nodiscard]] MetadataView& metadata() { return shard_.metadata; }
  [[nodiscard]] const ShardConfig& config() const { return shard_.config; }
  [[nodiscard]] const MemoryLimits& limits() const { return shard_.limits; }
  [[nodiscard]] std::span<const ApiEntry> apis() const { return apis_; }
  [[nodiscard]] ShardCounters& counters() { return counters_; }
  [[nodiscard]] TopicCounters& topic_counters(const std::string& topic);
  /// The bytes since the last tick.
  [[nodiscard]] ZoneTrafficTables& zone_traffic() { return zone_traffic_; }
  [[nodiscard]] Access access(const Call& call) { return {config().authorizer, call, &audit_}; }
  [[nodiscard]] AuditTrail& audit() { return audit_; }
  [[nodiscard]] ClientSessions& clients() { return clients_; }
  [[nodiscard]] AbandonedLookups& abandoned_lookups() { return abandoned_lookups_; }
  [[nodiscard]] SessionCache& fetch_sessions() { return fetch_sessions_; }
  [[nodiscard]] TelemetrySessions& telemetry() { return telemetry_; }
  /// The open connections that have tried to open a share session.
  [[nodiscard]] std::set<ConnectionId>& share_connections() { return share_connections_; }
  [[nodiscard]] PendingRequests& pending() { return pending_; }
  [[nodiscard]] ProducerIdManager& producer_ids() { return producer_ids_; }
  [[nodiscard]] RecordCheckQueue& record_checks() { return record_checks_; }
  [[nodiscard]] kafka::ZstdCompressor& zstd() { return zstd_; }

  // Requests to partitions, coordinators and the controller.

  [[nodiscard]] ShardIndex owner_of(const TopicPartitionId& id) const {
    return shard_.owner_of(id);
  }
  [[nodiscard]] ReplyAddress reply_address(Token token) const { return {shard_.index, token}; }
  template <class Message>
  void send_to_shard(ShardIndex shard, Message message) {
    shard_.output.send(shard, std::move(message));
  }
  /// Sends a command to the controller. The pending request with this token receives a CommandDone.
  void submit(Token token, controller::Request command) {
    shard_.output.commands.emplace_back(token, std::move(command));
  }

  // Replies to the client.

  /// Sets the response's throttle_time_ms if the client is throttled.
  template <class Response>
  void reply(const Call& call, const Response& response) {
    if constexpr (requires { response.throttle_time_ms; }) {
      if (call.context.quota != nullptr) {
        if (const std::int32_t delay_ms = throttle_time_ms(*call.context.quota); delay_ms > 0) {
          Response throttled = response;
          throttled.throttle_time_ms = delay_ms;
          return reply_in_version(call, call.version, throttled);
        }
      }
    }
    reply_in_version(call, call.version, response);
  }
  /// Replies in `version` instead of the request's version, as ApiVersions does when the request's
  /// version is unsupported.
  template <class Response>
  void reply_in_version(const Call& call, std::int16_t version, const Response& response) {
    send_frame(call, kafka::encode_response(call.correlation_id, version, response), false);
  }
  /// Replies, and closes the connection after the response.
  template <class Response>
  void reply_last(const Call& call, const Response& response) {
    send_frame(call, kafka::encode_response(call.correlation_id, call.version, response), true);
  }
  /// Completes a request that gets no response, such as Produce with acks=0.
  void reply_nothing(const Call& call) { send_reply(call, {Reply::Kind::kNone, {}, {}}); }
  /// Closes the connection without a response; `reason` goes to the log.
  void close(const Call& call, std::string reason);
  /// Like close(), but counts no error: `id` is of a request that no handler has, or kNoRequest.
  void close_connection(RequestId id, std::string reason) {
    shard_.output.replies.emplace_back(id, Reply{Reply::Kind::kClose, {}, std::move(reason)});
  }
  void send_frame(const Call& call, Result<BytesChain> frame, bool is_last);
  void send_reply(const Call& call, Reply reply);

 private:
  [[nodiscard]] std::int32_t throttle_time_ms(const ClientQuota& quota) const;

  ShardContext& shard_;
  const std::span<const ApiEntry> apis_;
  ShardCounters counters_;
  ZoneTrafficTables zone_traffic_;
  AuditTrail audit_;
  ClientSessions clients_{shard_, counters_};
  AbandonedLookups abandoned_lookups_;
  SessionCache fetch_sessions_;
  TelemetrySessions telemetry_{shard_};
  std::set<ConnectionId> share_connections_;
  PendingRequests pending_{*this};
  ProducerIdManager producer_ids_{shard_, pending_};
  RecordCheckQueue record_checks_{shard_.limits.recompressed_bytes()};
  kafka::ZstdCompressor zstd_;
};

}  // namespace millrace::broker
