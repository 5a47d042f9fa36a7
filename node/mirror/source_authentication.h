#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "node/mirror/source_file.h"
#include "security/aws/credentials.h"
#include "security/scram_client.h"

namespace millrace::node {

/// The SASL exchange at the start of a connection to the source of a mirror. It has no I/O: frames,
/// without their length, go in and out. One exchange for each object.
class SourceAuthentication {
 public:
  /// `nonce` is as for ScramClient.
  SourceAuthentication(SourceCredentials credentials, std::string nonce)
      : credentials_(std::move(credentials)), nonce_(std::move(nonce)) {}
  /// OAUTHBEARER, with a token that was made from `aws`.
  SourceAuthentication(std::string token, aws::Credentials aws)
      : credentials_{"OAUTHBEARER", "", std::move(token)}, aws_(std::move(aws)) {}

  [[nodiscard]] BytesChain first_request() const;
  /// Returns the next request, or nothing when the client is authenticated. May take as long as
  /// hashing the password. Errors: kPermission and kMalformed, without the password.
  Result<std::optional<BytesChain>> on_response(SharedBytes frame);

  /// Whether the broker has refused the password or the token, as opposed to the mechanism.
  [[nodiscard]] bool is_refused() const { return step_ == Step::kRefused; }
  /// 0 if the broker has named none.
  [[nodiscard]] std::chrono::milliseconds session_lifetime() const { return session_lifetime_; }

 private:
  enum class Step : std::uint8_t {
    kHandshake,
    kScramFirst,
    kScramFinal,
    kPlain,
    kBearer,
    kBearerError,
    kRefused
  };

  Result<std::string> on_handshake(SharedBytes frame);
  Result<std::string> token_in(SharedBytes frame);
  [[nodiscard]] Result<std::optional<BytesChain>> request_with_token(
      const std::string& token) const;

  const SourceCredentials credentials_;
  const std::string nonce_;
  const std::optional<aws::Credentials> aws_;
  std::chrono::milliseconds session_lifetime_{0};
  Step step_ = Step::kHandshake;
  std::optional<ScramClient> scram_;
};

}  // namespace millrace::node
