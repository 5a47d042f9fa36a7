#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "security/scram_keys.h"

namespace millrace::cli {

/// A SASL mechanism that does not send the password. The numbers are Kafka's.
struct ScramMechanism {
  const char* name;
  std::int8_t number;
  ScramHash hash;
};
const std::vector<ScramMechanism>& scram_mechanisms();
/// Returns null for an unknown name. `name` has to be in upper case.
const ScramMechanism* scram_mechanism_named(std::string_view name);
/// "SCRAM-SHA-256", or the number if this command does not know the mechanism.
std::string scram_name(std::int8_t number);

/// The range of iterations that Kafka accepts.
inline constexpr std::int32_t kScramIterationsDefault = 4096;
inline constexpr std::int32_t kScramIterationsHighest = 16'384;

/// Cryptographically secure bytes from the operating system.
std::string random_bytes(std::size_t count);

/// A password in the form that is sent to the cluster.
struct HashedPassword {
  std::string salt;
  std::string salted_password;
  std::int32_t iterations = 0;
};
/// Uses a new random salt for each call.
HashedPassword hash_password(const ScramMechanism& mechanism, std::string_view password,
                             std::int32_t iterations);

}  // namespace millrace::cli
