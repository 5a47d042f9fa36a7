#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "controller/metadata/scram_credential.h"
#include "security/scram_keys.h"

namespace millrace::broker {

/// A client's first message (RFC 5802): `n,,n=NAME,r=NONCE`.
struct ScramFirstMessage {
  std::string header;  // the GS2 header, up to the second comma: channel binding and authzid
  std::string bare;    // the rest
  std::string user;
  std::string nonce;
};
/// Parses the client-first message. Errors: kMalformed; the error message never quotes the token.
/// Channel binding is not supported, and the authorization id may not name another user.
Result<ScramFirstMessage> parse_scram_first_message(std::string_view token);

/// The server's side of one SCRAM exchange, once the user's credential is known. A value type whose
/// results depend only on its arguments.
class ScramServer {
 public:
  /// `nonce` must never have been used before.
  ScramServer(ScramHash hash, ScramFirstMessage first, controller::ScramCredential credential,
              std::string_view nonce);

  /// The server-first message, which responds to the client's first message.
  [[nodiscard]] const std::string& first_message() const { return first_message_; }
  /// Verifies the client's final message. Returns the server-final message, which proves that the
  /// server knows the user's credential. Errors: kMalformed; kPermission if the password is wrong.
  [[nodiscard]] Result<std::string> finish(std::string_view last) const;

 private:
  [[nodiscard]] bool is_valid_proof(std::string_view proof, std::string_view exchange) const;

  const ScramHash hash_;
  const ScramFirstMessage first_;
  const controller::ScramCredential credential_;
  const std::string nonce_;  // the client's nonce, followed by the server's
  const std::string first_message_;
};

}  // namespace millrace::broker
