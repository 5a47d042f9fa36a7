#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "controller/metadata/scram_credential.h"
#include "security/scram_keys.h"

namespace millrace::broker {

/// The supported SASL mechanisms.
enum class SaslMechanism : std::uint8_t { kScramSha256, kScramSha512, kPlain, kOauthBearer };

/// Returns the name that clients and settings use, e.g. SCRAM-SHA-256.
std::string_view name_of(SaslMechanism mechanism);
std::optional<SaslMechanism> parse_sasl_mechanism(std::string_view name);

constexpr ScramHash hash_of(controller::ScramMechanism mechanism) {
  return mechanism == controller::ScramMechanism::kSha256 ? ScramHash::kSha256 : ScramHash::kSha512;
}

}  // namespace millrace::broker
