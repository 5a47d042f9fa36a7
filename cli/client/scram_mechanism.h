#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "security/scram_keys.h"

namespace millrace::cli {

/// A way to log in without sending the password. The numbers are Kafka's.
struct ScramMechanism {
  const char* name;
  std::int8_t number;
  ScramHash hash;
};
const std::vector<ScramMechanism>& scram_mechanisms();
/// Null when there is none of this name, which is in capitals.
const ScramMechanism* scram_mechanism_named(std::string_view name);
/// "SCRAM-SHA-256", or the number of one that is new to this command.
std::string scram_name(std::int8_t number);

/// What Kafka takes.
inline constexpr std::int32_t kScramIterationsDefault = 4096;
inline constexpr std::int32_t kScramIterationsHighest = 16'384;

/// From the operating system's source for secrets.
std::string random_bytes(std::size_t count);

/// A password as a cluster is told of it.
struct HashedPassword {
  std::string salt;
  std::string salted_password;
  std::int32_t iterations = 0;
};
/// With a salt of its own each time.
HashedPassword hash_password(const ScramMechanism& mechanism, std::string_view password,
                             std::int32_t iterations);

}  // namespace millrace::cli
