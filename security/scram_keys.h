#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// The computations of SCRAM (RFC 5802, RFC 7677): pure functions over OpenSSL, for the broker that
/// checks passwords and for the commands that make credentials.
namespace millrace {

enum class ScramHash : std::uint8_t { kSha256, kSha512 };

std::string scram_digest(ScramHash hash, std::string_view data);
std::string scram_hmac(ScramHash hash, std::string_view key, std::string_view data);
/// Returns the SaltedPassword of RFC 5802. Deliberately takes milliseconds, to slow down password
/// guessing. Requires: iterations > 0.
std::string salted_password(ScramHash hash, std::string_view password, std::string_view salt,
                            std::int32_t iterations);

/// The keys that a server stores. Neither reveals the password.
struct ScramKeys {
  std::string stored_key;
  std::string server_key;

  friend bool operator==(const ScramKeys&, const ScramKeys&) = default;
};
ScramKeys scram_keys(ScramHash hash, std::string_view salted_password);

/// Returns `a` XOR `b`. XOR with ClientSignature turns ClientKey into ClientProof and back.
/// Requires: `a` and `b` have the same size.
std::string scram_xor(std::string_view a, std::string_view b);

/// Returns whether `a` equals `b`. For equal lengths, the time taken does not depend on the
/// content.
bool equal_secrets(std::string_view a, std::string_view b);

}  // namespace millrace
