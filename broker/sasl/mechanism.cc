#include "broker/sasl/mechanism.h"

#include <algorithm>
#include <array>

namespace millrace::broker {
namespace {

constexpr std::array kSaslMechanisms{SaslMechanism::kScramSha256, SaslMechanism::kScramSha512,
                                     SaslMechanism::kPlain, SaslMechanism::kOauthBearer};

}  // namespace

std::string_view name_of(SaslMechanism mechanism) {
  switch (mechanism) {
    case SaslMechanism::kScramSha256:
      return "SCRAM-SHA-256";
    case SaslMechanism::kScramSha512:
      return "SCRAM-SHA-512";
    case SaslMechanism::kPlain:
      return "PLAIN";
    case SaslMechanism::kOauthBearer:
      return "OAUTHBEARER";
  }
  return "";
}

std::optional<SaslMechanism> parse_sasl_mechanism(std::string_view name) {
  const auto* const found =
      std::find_if(kSaslMechanisms.begin(), kSaslMechanisms.end(),
                   [&](SaslMechanism mechanism) { return name_of(mechanism) == name; });
  return found == kSaslMechanisms.end() ? std::nullopt : std::optional(*found);
}

}  // namespace millrace::broker
