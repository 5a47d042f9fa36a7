#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "node/mirror/source_file.h"
#include "security/scram_client.h"

namespace millrace::node {

/// The SASL exchange at the start of a connection to the source of a mirror. It has no I/O: frames,
/// without their length, go in and out. One exchange for each object.
class SourceAuthentication {
 public:
  /// `nonce` is as for ScramClient.
  SourceAuthentication(SourceCredentials credentials, std::string nonce)
      : credentials_(std::move(credentials)), nonce_(std::move(nonce)) {}

  [[nodiscard]] BytesChain first_request() const;
  /// Returns the next request, or nothing when the client is authenticated. May take as long as
  /// hashing the password. Errors: kPermission and kMalformed, without the password.
  Result<std::optional<BytesChain>> on_response(SharedBytes frame);

 private:
  enum class Step : std::uint8_t { kHandshake, kScramFirst, kScramFinal, kPlain };

  Result<std::string> on_handshake(SharedBytes frame);
  [[nodiscard]] Result<std::string> token_in(SharedBytes frame) const;

  const SourceCredentials credentials_;
  const std::string nonce_;
  Step step_ = Step::kHandshake;
  std::optional<ScramClient> scram_;
};

}  // namespace millrace::node
