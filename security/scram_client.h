#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "security/scram_keys.h"

namespace millrace {

/// The fewest iterations that the client accepts, which is Kafka's minimum. With fewer, a server
/// impersonator could cheaply guess the password.
inline constexpr std::int32_t kScramIterationsRequired = 4096;
/// The most iterations that a server may demand: about a second of work for the client.
inline constexpr std::int32_t kScramIterationsAccepted = 1'000'000;

/// The client's side of SCRAM authentication (RFC 5802). The client proves that it knows the
/// password without sending it, and verifies that the server has the user's keys. Pure; one
/// exchange per object.
class ScramClient {
 public:
  /// `nonce` is new for each exchange and has printable characters without commas.
  ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce);

  [[nodiscard]] std::string first_message() const { return "n,," + first_bare_; }
  /// Returns the client-final message for the server-first message. Errors: kMalformed, and
  /// kUnsupported if the server requests fewer than kScramIterationsRequired iterations.
  Result<std::string> final_message(std::string_view server_first);
  /// Verifies the server's signature in the server-final message. Requires: final_message()
  /// succeeded. Errors: kMalformed, and kPermission if the server rejects the authentication or
  /// does not have the user's keys.
  [[nodiscard]] Status check_server(std::string_view server_final) const;

 private:
  const ScramHash hash_;
  const std::string password_;
  const std::string nonce_;
  const std::string first_bare_;
  std::string server_signature_;
};

}  // namespace millrace
