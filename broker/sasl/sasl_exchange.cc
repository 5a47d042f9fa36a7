#include "broker/sasl/sasl_exchange.h"

#include <fmt/format.h>

#include "broker/sasl/plain_token.h"

namespace millrace::broker {

SaslStep SaslExchange::on_token(std::string_view token, const SaslUsers& users) {
  // Limits the memory of an unfinished exchange, which is a few times the size of its token.
  constexpr std::size_t kTokenBytesMax = 4096;
  const bool is_bearer = mechanism_ == SaslMechanism::kOauthBearer;
  const std::size_t bytes_max = is_bearer ? kBearerMessageBytesMax : kTokenBytesMax;
  if (token.size() > bytes_max)
    return SaslFailure{user_, fmt::format("the token has more than {} bytes", bytes_max), true};
  if (is_bearer) return on_bearer_message(token);
  if (mechanism_ == SaslMechanism::kPlain) return on_plain_token(token, users);
  return scram_ ? on_last_message(token) : on_first_message(token, users);
}

SaslStep SaslExchange::on_bearer_message(std::string_view message) {
  auto parsed = parse_bearer_message(message);
  if (!parsed) return SaslFailure{"", parsed.error().message, true};
  user_ = std::move(parsed->authorization_id);
  return BearerTokenJob{0, "", std::move(parsed->token)};
}

SaslStep SaslExchange::on_checked(const BearerTokenChecked& checked) const {
  if (!checked.identity) {
    const Error& error = checked.identity.error();
    return SaslFailure{user_, error.message, true,
                       error.code == ErrorCode::kIo || error.code == ErrorCode::kLimitReached};
  }
  const auto& [user, lifetime] = *checked.identity;
  if (!user_.empty() && user_ != user)
    return SaslFailure{user, "the authorization id is not the user of the token", true};
  return SaslSuccess{"", {user, {}, lifetime}};
}

SaslStep SaslExchange::on_plain_token(std::string_view token, const SaslUsers& users) {
  auto plain = parse_plain_token(token);
  if (!plain) return SaslFailure{"", plain.error().message, true};
  user_ = plain->user;
  const auto configured = users.listener.plain_users.find(user_);
  const auto digest = [](std::string_view text) { return scram_digest(ScramHash::kSha256, text); };
  if (configured != users.listener.plain_users.end() &&
      equal_secrets(digest(configured->second), digest(plain->password))) {
    return SaslSuccess{"", {user_, {}}};
  }
  PasswordJob job;
  job.password = std::move(plain->password);
  for (const auto mechanism :
       {controller::ScramMechanism::kSha256, controller::ScramMechanism::kSha512}) {
    job.credentials.push_back(
        find_user_credential(users.credentials, {user_, mechanism}, users.secret));
    is_known_ = is_known_ || job.credentials.back().is_real;
  }
  is_known_ = is_known_ || configured != users.listener.plain_users.end();
  return job;
}

SaslStep SaslExchange::on_checked(const PasswordChecked& checked) const {
  if (checked.matched.empty()) return invalid_credentials();
  return SaslSuccess{"", {user_, checked.matched}};
}

SaslStep SaslExchange::on_first_message(std::string_view token, const SaslUsers& users) {
  auto first = parse_scram_first_message(token);
  if (!first) return SaslFailure{"", first.error().message, true};
  user_ = first->user;
  const auto mechanism = mechanism_ == SaslMechanism::kScramSha256
                             ? controller::ScramMechanism::kSha256
                             : controller::ScramMechanism::kSha512;
  auto found = find_user_credential(users.credentials, {user_, mechanism}, users.secret);
  is_known_ = found.is_real;
  credentials_ = {{found.id, found.credential.stored_key}};
  scram_.emplace(hash_of(mechanism), std::move(*first), std::move(found.credential), nonce_);
  return SaslChallenge{scram_->first_message()};
}

SaslStep SaslExchange::on_last_message(std::string_view token) const {
  auto answer = scram_->finish(token);
  if (!answer && answer.error().code == ErrorCode::kPermission) return invalid_credentials();
  if (!answer) return SaslFailure{user_, answer.error().message, true};
  if (!is_known_) return invalid_credentials();
  return SaslSuccess{std::move(*answer), {user_, credentials_}};
}

SaslFailure SaslExchange::invalid_credentials() const {
  if (is_known_) return {user_, "wrong password"};
  return {user_,
          mechanism_ == SaslMechanism::kPlain
              ? "there is no such user"
              : fmt::format("there is no such user with a password for {}", name_of(mechanism_))};
}

}  // namespace millrace::broker
