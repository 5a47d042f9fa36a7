#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>

namespace millrace::controller {

/// The numbers are Kafka's.
enum class ScramMechanism : std::int8_t { kSha256 = 1, kSha512 = 2 };

/// The key of a credential: a user has one credential for each mechanism.
struct ScramId {
  std::string user;
  ScramMechanism mechanism = ScramMechanism::kSha256;

  friend auto operator<=>(const ScramId&, const ScramId&) = default;
};

/// What a server stores instead of a password (RFC 5802). Secret: only the iteration count may
/// appear in a log, a metric or a response.
struct ScramCredential {
  std::string salt;
  std::string stored_key;
  std::string server_key;
  std::int32_t iterations = 0;

  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

inline constexpr std::int32_t kScramIterationsMin = 4096;
inline constexpr std::int32_t kScramIterationsMax = 16384;
/// The most credentials that a cluster may have; each change of one copies the list of them.
inline constexpr std::size_t kScramCredentialsMax = 50'000;

}  // namespace millrace::controller
