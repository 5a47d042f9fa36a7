#include "cli/client/scram_mechanism.h"

#include <fmt/format.h>
#include <openssl/rand.h>

#include "base/check.h"

namespace millrace::cli {

const std::vector<ScramMechanism>& scram_mechanisms() {
  static const std::vector<ScramMechanism> mechanisms = {
      {"SCRAM-SHA-256", 1, ScramHash::kSha256},
      {"SCRAM-SHA-512", 2, ScramHash::kSha512},
  };
  return mechanisms;
}

const ScramMechanism* scram_mechanism_named(std::string_view name) {
  for (const auto& mechanism : scram_mechanisms()) {
    if (mechanism.name == name) return &mechanism;
  }
  return nullptr;
}

std::string scram_name(std::int8_t number) {
  for (const auto& mechanism : scram_mechanisms()) {
    if (mechanism.number == number) return mechanism.name;
  }
  return fmt::format("mechanism {}", number);
}

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  CHECK_MSG(
      RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) == 1,
      "the operating system gives no random bytes");
  return bytes;
}

HashedPassword hash_password(const ScramMechanism& mechanism, std::string_view password,
                             std::int32_t iterations) {
  constexpr std::size_t kSaltBytes = 24;
  HashedPassword hashed;
  hashed.salt = random_bytes(kSaltBytes);
  hashed.salted_password = salted_password(mechanism.hash, password, hashed.salt, iterations);
  hashed.iterations = iterations;
  return hashed;
}

}  // namespace millrace::cli
