#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/requests/call.h"
#include "broker/requests/recent_first_batch.h"
#include "broker/requests/rejected_batches.h"
#include "broker/sasl/sasl_config.h"
#include "broker/sasl/sasl_session.h"
#include "broker/shard_context.h"

namespace millrace::broker {

/// A shard's state for each client connection: the client's software, the SASL session, and the
/// recent batches of its idempotent producer. Owned by the HandlerContext.
class ClientSessions {
 public:
  /// The name and version that the client has sent in ApiVersions.
  struct Software {
    std::string name;
    std::string version;
  };
  struct RevokedSession {
    ConnectionId connection;
    std::string user;
  };

  /// Both arguments outlive this object.
  ClientSessions(ShardContext& shard, ShardCounters& counters)
      : shard_(shard), counters_(counters) {}

  Software& software(ConnectionId connection) { return sessions_[connection].software; }
  RecentFirstBatch& first_batch(ConnectionId connection) {
    return sessions_[connection].first_batch;
  }
  RejectedBatches& rejected_batches(ConnectionId connection) {
    return sessions_[connection].rejected_batches;
  }
  /// See admit_stale_lookup().
  struct StaleLookups {
    int count = 0;
    MonotonicTime last{};
  };
  StaleLookups& stale_lookups(ConnectionId connection) {
    return sessions_[connection].stale_lookups;
  }
  /// When may_reach_new_leader() has first and last kept the connection open in one outage.
  struct SparedDisconnects {
    MonotonicTime first{};
    std::optional<MonotonicTime> last{};
  };
  SparedDisconnects& spared_disconnects(ConnectionId connection) {
    return sessions_[connection].spared_disconnects;
  }
  /// Metadata responses on the connection omit the brokers that were fenced until this time.
  MonotonicTime& omits_fenced_until(ConnectionId connection) {
    return sessions_[connection].omits_fenced_until;
  }

  /// Whether the connection has sent a request of a transactional producer.
  bool& is_transactional(ConnectionId connection) { return sessions_[connection].is_transactional; }

  /// Returns the connection's SASL session, which lives as long as the connection, or null if the
  /// listener does not use SASL.
  SaslSession* sasl(ConnectionId connection, const std::string& listener);
  SaslSession* sasl(const Call& call) { return sasl(call.id.connection, call.context.listener); }
  /// The credentials against which the session's client authenticates.
  [[nodiscard]] SaslUsers sasl_users(const SaslSession& session) const;
  /// Returns an unpredictable nonce that is never repeated. Requires: a listener uses SASL.
  std::string next_nonce();
  PasswordCheckQueue& password_checks() { return password_checks_; }
  /// The pending request with the job's token receives a BearerTokenChecked.
  void check_bearer_token(BearerTokenJob job) {
    shard_.output.bearer_token_checks.push_back(std::move(job));
  }
  /// Counts an authentication attempt, and reports it for the log.
  void report_authentication(AuthenticationReport report);

  /// Revokes and returns the sessions whose user was deleted or has another password in the newest
  /// metadata image.
  std::vector<RevokedSession> revoke_outdated_sessions();
  void on_connection_closed(ConnectionId connection) { sessions_.erase(connection); }
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }

 private:
  struct Session {
    Software software;
    RecentFirstBatch first_batch;
    RejectedBatches rejected_batches;
    StaleLookups stale_lookups;
    SparedDisconnects spared_disconnects;
    MonotonicTime omits_fenced_until = MonotonicTime::min();
    bool is_transactional = false;
    std::unique_ptr<SaslSession> sasl;
  };

  ShardContext& shard_;
  ShardCounters& counters_;
  std::map<ConnectionId, Session> sessions_;
  PasswordCheckQueue password_checks_;
  std::uint64_t nonce_count_ = 0;
  /// The credentials against which all sessions were last checked.
  std::shared_ptr<const controller::ScramCredentials> credentials_;
};

}  // namespace millrace::broker
