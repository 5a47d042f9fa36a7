#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "security/scram_keys.h"

namespace millrace {

/// Kafka's minimum. With fewer iterations, a false server could cheaply guess the password.
inline constexpr std::int32_t kScramIterationsRequired = 4096;
/// Longest work that a server may ask of a client: about a second.
inline constexpr std::int32_t kScramIterationsAccepted = 1'000'000;

/// The client's side of a login by SCRAM (RFC 5802): proves that it knows the password without
/// telling it, and finds out whether the server knows its keys. Pure; one login for each object.
class ScramClient {
 public:
  /// `nonce` is new for each login and has printable characters without commas.
  ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce);

  [[nodiscard]] std::string first_message() const { return "n,," + first_bare_; }
  /// Answers the server's first message. Errors: kMalformed, and kUnsupported for fewer iterations
  /// than Kafka's least, which would give the password away to a false server.
  Result<std::string> final_message(std::string_view server_first);
  /// Requires: final_message() succeeded. Errors: kMalformed, and kPermission when the server
  /// refuses, or does not know the password's keys.
  [[nodiscard]] Status check_server(std::string_view server_final) const;

 private:
  const ScramHash hash_;
  const std::string password_;
  const std::string nonce_;
  const std::string first_bare_;
  std::string server_signature_;
};

}  // namespace millrace
