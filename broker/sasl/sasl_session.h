#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "broker/sasl/sasl_exchange.h"
#include "proto/kafka/codec/api.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The authentication state of a connection to a SASL listener:
///
///     initial ── SaslHandshake ──► exchange ── last token ──► authenticated
///                                     ▲                          │
///                                     └────── SaslHandshake ─────┘ if sessions expire
///
/// Failed authentication closes the connection. Owned by ClientSessions.
class SaslSession {
 public:
  /// The minimum time between two re-authentications of a client.
  static constexpr Duration kReauthenticationIntervalMin = std::chrono::seconds(1);

  /// `listener` outlives the session.
  explicit SaslSession(const SaslListener& listener) : listener_(listener) {}

  /// Returns nullopt if the request is allowed in the session's state. Otherwise returns the
  /// reason, and the caller closes the connection. A SASL token without a Kafka request header is
  /// checked as a SaslAuthenticate request.
  [[nodiscard]] std::optional<std::string> check_request(kafka::ApiKey key,
                                                         MonotonicTime now) const;
  /// Records an ApiVersions request. Returns false if the client has sent one before and has not
  /// authenticated.
  [[nodiscard]] bool admit_api_versions();

  struct HandshakeResult {
    kafka::KafkaError error = kafka::KafkaError::kNone;
    bool closes_connection = false;
  };
  /// Handles SaslHandshake. `nonce` must never have been used before. After a version 0 handshake,
  /// the client sends its SASL tokens without Kafka request headers.
  HandshakeResult on_handshake(std::string_view mechanism, std::int16_t version, MonotonicTime now,
                               std::string nonce);
  /// Whether the next frame is a SASL token without Kafka's request header.
  [[nodiscard]] bool expects_bare_token() const { return exchange_ && has_bare_tokens_; }
  [[nodiscard]] bool is_in_exchange() const { return exchange_.has_value(); }
  /// on_token() and on_checked() advance the SaslExchange. Both require is_in_exchange().
  SaslStep on_token(std::string_view token, const SaslUsers& users);
  template <class Checked>
  SaslStep on_checked(const Checked& checked, const SaslUsers& users) {
    return take(exchange_->on_checked(checked), users);
  }

  /// Returns the mechanism of the current exchange or, if none is in progress, of the last
  /// successful exchange. Returns an empty string if there is neither.
  [[nodiscard]] std::string_view mechanism() const;
  [[nodiscard]] const SaslListener& listener() const { return listener_; }
  [[nodiscard]] const std::optional<AuthenticatedUser>& login() const {
    return authenticated_user_;
  }
  /// Returns connections.max.reauth.ms or the lifetime of the access token, whichever is less.
  /// Requires: the client has authenticated.
  [[nodiscard]] std::optional<Duration> session_lifetime_max() const;
  /// Ends a successful exchange, and starts the session's lifetime.
  void complete_authentication(AuthenticatedUser login, MonotonicTime now);
  /// The session's credential was changed or deleted: check_request() rejects all further requests.
  void revoke() { is_revoked_ = true; }
  [[nodiscard]] bool is_revoked() const { return is_revoked_; }

 private:
  SaslStep take(SaslStep step, const SaslUsers& users);
  [[nodiscard]] std::optional<SaslFailure> check_authenticated_user(const AuthenticatedUser& login,
                                                                    const SaslUsers& users) const;

  const SaslListener& listener_;
  bool has_seen_api_versions_ = false;
  bool has_bare_tokens_ = false;
  bool is_revoked_ = false;
  bool blocks_requests_ = false;  // the last token is being checked, or was rejected
  std::optional<SaslExchange> exchange_;
  std::optional<AuthenticatedUser> authenticated_user_;
  std::optional<SaslMechanism> mechanism_;  // of the last successful exchange
  std::optional<MonotonicTime> session_expires_at_;
  std::optional<MonotonicTime> reauthentication_started_at_;
};

}  // namespace millrace::broker
