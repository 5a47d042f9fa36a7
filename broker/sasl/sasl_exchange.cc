#include "broker/sasl/sasl_exchange.h"

#include <fmt/format.h>

#include "broker/sasl/plain_token.h"

namespace millrace::broker {

LoginStep SaslExchange::on_token(std::string_view token, const SaslUsers& users) {
  // What a half-finished login keeps in memory is a few times its token.
  constexpr std::size_t kTokenBytesMax = 4096;
  if (token.size() > kTokenBytesMax)
    return LoginRefusal{user_, fmt::format("the token has more than {} bytes", kTokenBytesMax),
                        true};
  if (mechanism_ == SaslMechanism::kPlain) return on_plain_token(token, users);
  return scram_ ? on_last_message(token) : on_first_message(token, users);
}

LoginStep SaslExchange::on_plain_token(std::string_view token, const SaslUsers& users) {
  auto plain = parse_plain_token(token);
  if (!plain) return LoginRefusal{"", plain.error().message, true};
  user_ = plain->user;
  const auto configured = users.listener.plain_users.find(user_);
  const auto digest = [](std::string_view text) { return scram_digest(ScramHash::kSha256, text); };
  if (configured != users.listener.plain_users.end() &&
      equal_secrets(digest(configured->second), digest(plain->password))) {
    return LoginDone{"", {user_, {}}};
  }
  PasswordJob job;
  job.password = std::move(plain->password);
  for (const auto mechanism :
       {controller::ScramMechanism::kSha256, controller::ScramMechanism::kSha512}) {
    job.credentials.push_back(
        find_login_credential(users.credentials, {user_, mechanism}, users.secret));
    is_known_ = is_known_ || job.credentials.back().is_real;
  }
  is_known_ = is_known_ || configured != users.listener.plain_users.end();
  return job;
}

LoginStep SaslExchange::on_checked(const PasswordChecked& checked) const {
  if (checked.fits.empty()) return refuse_password();
  return LoginDone{"", {user_, checked.fits}};
}

LoginStep SaslExchange::on_first_message(std::string_view token, const SaslUsers& users) {
  auto first = parse_scram_first_message(token);
  if (!first) return LoginRefusal{"", first.error().message, true};
  user_ = first->user;
  const auto mechanism = mechanism_ == SaslMechanism::kScramSha256
                             ? controller::ScramMechanism::kSha256
                             : controller::ScramMechanism::kSha512;
  auto found = find_login_credential(users.credentials, {user_, mechanism}, users.secret);
  is_known_ = found.is_real;
  credentials_ = {{found.id, found.credential.stored_key}};
  scram_.emplace(hash_of(mechanism), std::move(*first), std::move(found.credential), nonce_);
  return LoginChallenge{scram_->first_message()};
}

LoginStep SaslExchange::on_last_message(std::string_view token) const {
  auto answer = scram_->finish(token);
  if (!answer && answer.error().code == ErrorCode::kPermission) return refuse_password();
  if (!answer) return LoginRefusal{user_, answer.error().message, true};
  if (!is_known_) return refuse_password();
  return LoginDone{std::move(*answer), {user_, credentials_}};
}

LoginRefusal SaslExchange::refuse_password() const {
  if (is_known_) return {user_, "wrong password"};
  return {user_,
          mechanism_ == SaslMechanism::kPlain
              ? "there is no such user"
              : fmt::format("there is no such user with a password for {}", name_of(mechanism_))};
}

}  // namespace millrace::broker
