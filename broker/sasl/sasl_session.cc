#include "broker/sasl/sasl_session.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::broker {

using kafka::ApiKey;
using kafka::KafkaError;

std::optional<std::string> SaslSession::why_out_of_turn(ApiKey key, MonotonicTime now) const {
  if (is_revoked_) return "the user was deleted or has another password";
  if (is_undecided_) return "a request before the login was decided";
  // A second SaslHandshake is answered with its error.
  if (key == ApiKey::kSaslHandshake) return std::nullopt;
  if (exchange_ && key != ApiKey::kSaslAuthenticate)
    return fmt::format("{} in the middle of a login", kafka::api_info(key).name);
  if (!exchange_ && login_end_ && now > *login_end_) {
    return "the login has ended after connections.max.reauth.ms, and the client did not log in "
           "again";
  }
  return std::nullopt;
}

bool SaslSession::try_tell_versions() {
  if (login_) return true;
  return !std::exchange(has_told_versions_, true);
}

SaslSession::HandshakeAnswer SaslSession::on_handshake(std::string_view mechanism,
                                                       std::int16_t version, MonotonicTime now,
                                                       std::string nonce) {
  if (exchange_) return {KafkaError::kIllegalSaslState, true};
  if (login_) {
    // Bare tokens could not be told from the requests that a client has under way.
    const bool is_too_soon = began_again_at_ && now - *began_again_at_ < kAgainMin;
    if (!login_end_ || version == 0 || is_too_soon) return {KafkaError::kIllegalSaslState, false};
    began_again_at_ = now;
  }
  const auto parsed = parse_sasl_mechanism(mechanism);
  const auto& served = listener_.mechanisms;
  if (!parsed || std::find(served.begin(), served.end(), *parsed) == served.end())
    return {KafkaError::kUnsupportedSaslMechanism, true};
  has_bare_tokens_ = version == 0;
  exchange_.emplace(*parsed, std::move(nonce));
  return {};
}

LoginStep SaslSession::on_token(std::string_view token, const SaslUsers& users) {
  if (mechanism_ && *mechanism_ != exchange_->mechanism()) {
    const auto reason = fmt::format("logged in with {} before, the client cannot change to {}",
                                    name_of(*mechanism_), mechanism());
    return take(LoginRefusal{login_->user, reason, true}, users);
  }
  return take(exchange_->on_token(token, users), users);
}

LoginStep SaslSession::on_checked(const PasswordChecked& checked, const SaslUsers& users) {
  return take(exchange_->on_checked(checked), users);
}

LoginStep SaslSession::take(LoginStep step, const SaslUsers& users) {
  if (const auto* const done = std::get_if<LoginDone>(&step)) {
    if (auto refusal = why_not(done->login, users)) step = std::move(*refusal);
  }
  is_undecided_ =
      std::holds_alternative<PasswordJob>(step) || std::holds_alternative<LoginRefusal>(step);
  return step;
}

/// What the exchange alone does not see: who the client was before, and that its password may have
/// been changed while the exchange went on.
std::optional<LoginRefusal> SaslSession::why_not(const Login& login, const SaslUsers& users) const {
  if (login_ && login_->user != login.user)
    return LoginRefusal{login.user, "the connection is logged in as another user", true};
  if (!still_hold(login.credentials, users.credentials))
    return LoginRefusal{login.user, "the password was changed meanwhile"};
  return std::nullopt;
}

std::string_view SaslSession::mechanism() const {
  if (exchange_) return name_of(exchange_->mechanism());
  return mechanism_ ? name_of(*mechanism_) : "";
}

void SaslSession::log_in(Login login, MonotonicTime now) {
  mechanism_ = exchange_->mechanism();
  exchange_.reset();
  login_ = std::move(login);
  if (const auto time = login_time_max()) login_end_ = now + *time;
}

}  // namespace millrace::broker
