#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "broker/sasl/sasl_exchange.h"
#include "proto/kafka/codec/api.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// How far a connection at a listener with SASL has come:
///
///     greeting ── SaslHandshake ──► exchange ── last token ──► logged in
///                                      ▲                          │
///                                      └────── SaslHandshake ─────┘ where logins end
///
/// A refused login ends the connection. Owned by ClientSessions.
class SaslSession {
 public:
  /// A client may log in again so often at most.
  static constexpr Duration kAgainMin = std::chrono::seconds(1);

  /// `listener` outlives the session.
  explicit SaslSession(const SaslListener& listener) : listener_(listener) {}

  /// Why the request costs the connection; nothing: it may be handled. Also asked for bare tokens,
  /// as SaslAuthenticate.
  [[nodiscard]] std::optional<std::string> why_out_of_turn(kafka::ApiKey key,
                                                           MonotonicTime now) const;
  /// False when the client has asked for versions before, and has not logged in.
  [[nodiscard]] bool try_tell_versions();

  struct HandshakeAnswer {
    kafka::KafkaError error = kafka::KafkaError::kNone;
    bool ends_connection = false;
  };
  /// `nonce` must never have been used before. In version 0 the tokens that follow are bare.
  HandshakeAnswer on_handshake(std::string_view mechanism, std::int16_t version, MonotonicTime now,
                               std::string nonce);
  /// Whether the next frame is a token and nothing around it.
  [[nodiscard]] bool expects_bare_token() const { return exchange_ && has_bare_tokens_; }
  [[nodiscard]] bool is_in_exchange() const { return exchange_.has_value(); }
  /// Requires, for both: is_in_exchange().
  LoginStep on_token(std::string_view token, const SaslUsers& users);
  LoginStep on_checked(const PasswordChecked& checked, const SaslUsers& users);

  /// What the client uses, or used last.
  [[nodiscard]] std::string_view mechanism() const;
  [[nodiscard]] const SaslListener& listener() const { return listener_; }
  [[nodiscard]] const std::optional<Login>& login() const { return login_; }
  /// Requires: the client has logged in.
  [[nodiscard]] std::optional<Duration> login_time_max() const {
    return listener_.login_time_max(*mechanism_);
  }
  /// The exchange is over and has succeeded.
  void log_in(Login login, MonotonicTime now);
  /// Its credential is gone: every further request is out of turn.
  void revoke() { is_revoked_ = true; }
  [[nodiscard]] bool is_revoked() const { return is_revoked_; }

 private:
  LoginStep take(LoginStep step, const SaslUsers& users);
  [[nodiscard]] std::optional<LoginRefusal> why_not(const Login& login,
                                                    const SaslUsers& users) const;

  const SaslListener& listener_;
  bool has_told_versions_ = false;
  bool has_bare_tokens_ = false;
  bool is_revoked_ = false;
  bool is_undecided_ = false;  // the last token has no answer yet, or was refused
  std::optional<SaslExchange> exchange_;
  std::optional<Login> login_;
  std::optional<SaslMechanism> mechanism_;  // of the login
  std::optional<MonotonicTime> login_end_;
  std::optional<MonotonicTime> began_again_at_;
};

}  // namespace millrace::broker
