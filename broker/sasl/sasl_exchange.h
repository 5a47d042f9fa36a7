#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/sasl/login.h"
#include "broker/sasl/mechanism.h"
#include "broker/sasl/sasl_config.h"
#include "broker/sasl/scram_server.h"

namespace millrace::broker {

/// Whom a token is compared with.
struct SaslUsers {
  const controller::ScramCredentials& credentials;
  const SaslListener& listener;
  std::string_view secret;  // see find_login_credential
};

/// One login, from the first token to the last.
class SaslExchange {
 public:
  /// `nonce` must never have been used before.
  SaslExchange(SaslMechanism mechanism, std::string nonce)
      : mechanism_(mechanism), nonce_(std::move(nonce)) {}

  [[nodiscard]] SaslMechanism mechanism() const { return mechanism_; }
  /// Requires: the last step was a challenge, or there was none.
  LoginStep on_token(std::string_view token, const SaslUsers& users);
  /// Requires: the last step was a password to check.
  [[nodiscard]] LoginStep on_checked(const PasswordChecked& checked) const;

 private:
  LoginStep on_plain_token(std::string_view token, const SaslUsers& users);
  LoginStep on_first_message(std::string_view token, const SaslUsers& users);
  [[nodiscard]] LoginStep on_last_message(std::string_view token) const;
  [[nodiscard]] LoginRefusal refuse_password() const;

  const SaslMechanism mechanism_;
  const std::string nonce_;
  std::string user_;       // once the client has said it
  bool is_known_ = false;  // to the metadata
  std::vector<UsedCredential> credentials_;
  std::optional<ScramServer> scram_;
};

}  // namespace millrace::broker
