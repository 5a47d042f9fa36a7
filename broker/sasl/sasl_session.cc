#include "broker/sasl/sasl_session.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::broker {

using kafka::ApiKey;
using kafka::KafkaError;

std::optional<std::string> SaslSession::check_request(ApiKey key, MonotonicTime now) const {
  if (is_revoked_) return "the user was deleted or has another password";
  if (blocks_requests_) return "a request before authentication has completed";
  // on_handshake() responds to an unexpected SaslHandshake with an error.
  if (key == ApiKey::kSaslHandshake) return std::nullopt;
  if (exchange_ && key != ApiKey::kSaslAuthenticate)
    return fmt::format("{} in the middle of a SASL exchange", kafka::api_info(key).name);
  if (!exchange_ && session_expires_at_ && now > *session_expires_at_) {
    return fmt::format(
        "the SASL session has expired after {}, and the client did not re-authenticate",
        session_lifetime_max() == authenticated_user_->lifetime ? "the lifetime of its token"
                                                                : "connections.max.reauth.ms");
  }
  return std::nullopt;
}

bool SaslSession::admit_api_versions() {
  if (authenticated_user_) return true;
  return !std::exchange(has_seen_api_versions_, true);
}

SaslSession::HandshakeResult SaslSession::on_handshake(std::string_view mechanism,
                                                       std::int16_t version, MonotonicTime now,
                                                       std::string nonce) {
  if (exchange_) return {KafkaError::kIllegalSaslState, true};
  if (authenticated_user_) {
    // Version 0 cannot re-authenticate: its bare tokens would be indistinguishable from the
    // client's requests in flight.
    const bool is_too_soon = reauthentication_started_at_ &&
                             now - *reauthentication_started_at_ < kReauthenticationIntervalMin;
    if (!session_expires_at_ || version == 0 || is_too_soon)
      return {KafkaError::kIllegalSaslState, false};
    reauthentication_started_at_ = now;
  }
  const auto parsed = parse_sasl_mechanism(mechanism);
  const auto& served = listener_.mechanisms;
  if (!parsed || std::find(served.begin(), served.end(), *parsed) == served.end())
    return {KafkaError::kUnsupportedSaslMechanism, true};
  has_bare_tokens_ = version == 0;
  exchange_.emplace(*parsed, std::move(nonce));
  return {};
}

SaslStep SaslSession::on_token(std::string_view token, const SaslUsers& users) {
  if (mechanism_ && *mechanism_ != exchange_->mechanism()) {
    const auto reason = fmt::format("the client has authenticated with {} and cannot change to {}",
                                    name_of(*mechanism_), mechanism());
    return take(SaslFailure{authenticated_user_->user, reason, true}, users);
  }
  return take(exchange_->on_token(token, users), users);
}

SaslStep SaslSession::take(SaslStep step, const SaslUsers& users) {
  if (const auto* const done = std::get_if<SaslSuccess>(&step)) {
    if (auto refusal = check_authenticated_user(done->login, users)) step = std::move(*refusal);
  }
  blocks_requests_ =
      !std::holds_alternative<SaslChallenge>(step) && !std::holds_alternative<SaslSuccess>(step);
  return step;
}

/// Checks what the exchange cannot: that a client re-authenticates as the same user, and that the
/// password has not changed during the exchange.
std::optional<SaslFailure> SaslSession::check_authenticated_user(const AuthenticatedUser& login,
                                                                 const SaslUsers& users) const {
  if (authenticated_user_ && authenticated_user_->user != login.user)
    return SaslFailure{login.user, "the connection is authenticated as another user", true};
  if (!are_credentials_current(login.credentials, users.credentials))
    return SaslFailure{login.user, "the password was changed during authentication"};
  return std::nullopt;
}

std::string_view SaslSession::mechanism() const {
  if (exchange_) return name_of(exchange_->mechanism());
  return mechanism_ ? name_of(*mechanism_) : "";
}

std::optional<Duration> SaslSession::session_lifetime_max() const {
  const auto configured = listener_.session_lifetime_max(*mechanism_);
  const auto& of_token = authenticated_user_->lifetime;
  if (configured && of_token) return std::min(*configured, *of_token);
  return configured ? configured : of_token;
}

void SaslSession::complete_authentication(AuthenticatedUser login, MonotonicTime now) {
  mechanism_ = exchange_->mechanism();
  exchange_.reset();
  authenticated_user_ = std::move(login);
  if (const auto time = session_lifetime_max()) session_expires_at_ = now + *time;
}

}  // namespace millrace::broker
