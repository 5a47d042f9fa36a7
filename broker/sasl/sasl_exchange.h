#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/sasl/mechanism.h"
#include "broker/sasl/sasl_config.h"
#include "broker/sasl/sasl_step.h"
#include "broker/sasl/scram_server.h"

namespace millrace::broker {

/// The users and credentials against which a client's tokens are checked.
struct SaslUsers {
  const controller::ScramCredentials& credentials;
  const SaslListener& listener;
  std::string_view secret;  // see find_user_credential
};

/// One SASL exchange, from the client's first token to its last.
class SaslExchange {
 public:
  /// `nonce` must never have been used before.
  SaslExchange(SaslMechanism mechanism, std::string nonce)
      : mechanism_(mechanism), nonce_(std::move(nonce)) {}

  [[nodiscard]] SaslMechanism mechanism() const { return mechanism_; }
  /// Processes the client's next token. Requires: this is the first token, or the previous step was
  /// a SaslChallenge.
  SaslStep on_token(std::string_view token, const SaslUsers& users);
  /// Continues with the result of the password check. Requires: the previous step was a
  /// PasswordJob.
  [[nodiscard]] SaslStep on_checked(const PasswordChecked& checked) const;
  /// Requires: the previous step was a BearerTokenJob.
  [[nodiscard]] SaslStep on_checked(const BearerTokenChecked& checked) const;

 private:
  SaslStep on_bearer_message(std::string_view message);
  SaslStep on_plain_token(std::string_view token, const SaslUsers& users);
  SaslStep on_first_message(std::string_view token, const SaslUsers& users);
  [[nodiscard]] SaslStep on_last_message(std::string_view token) const;
  [[nodiscard]] SaslFailure invalid_credentials() const;

  const SaslMechanism mechanism_;
  const std::string nonce_;
  std::string user_;       // empty until the client has sent the name
  bool is_known_ = false;  // the user exists
  std::vector<UsedCredential> credentials_;
  std::optional<ScramServer> scram_;
};

}  // namespace millrace::broker
