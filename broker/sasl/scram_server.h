#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "controller/metadata/scram_credential.h"
#include "security/scram_keys.h"

namespace millrace::broker {

/// A client's first message (RFC 5802): `n,,n=NAME,r=NONCE`.
struct ScramFirstMessage {
  std::string header;  // up to the second comma: what the client wants of the channel
  std::string bare;    // the rest
  std::string user;
  std::string nonce;
};
/// Errors: kMalformed, without anything of the token in it. Channel binding is not there, and a
/// client may act as itself only.
Result<ScramFirstMessage> parse_scram_first_message(std::string_view token);

/// The server's side of one exchange, once it knows the user's credential. A value; decides by its
/// arguments alone.
class ScramServer {
 public:
  /// `nonce` must never have been used before.
  ScramServer(ScramHash hash, ScramFirstMessage first, controller::ScramCredential credential,
              std::string_view nonce);

  /// What the client gets for its first message.
  [[nodiscard]] const std::string& first_message() const { return first_message_; }
  /// What it gets for its last one, and with it the proof that the server knows the user, too.
  /// Errors: kMalformed; kPermission: the password is wrong.
  [[nodiscard]] Result<std::string> finish(std::string_view last) const;

 private:
  [[nodiscard]] bool is_proof(std::string_view proof, std::string_view exchange) const;

  const ScramHash hash_;
  const ScramFirstMessage first_;
  const controller::ScramCredential credential_;
  const std::string nonce_;  // of both
  const std::string first_message_;
};

}  // namespace millrace::broker
