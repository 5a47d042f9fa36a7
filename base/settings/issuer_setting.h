#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "base/settings/settings_table.h"

namespace millrace {

/// A setting of a named issuer of access tokens is this, the issuer's name, a dot and a key.
inline constexpr std::string_view kIssuerSettingPrefix = "sasl.oauthbearer.issuer.";
/// Each key has the type and the default of sasl.oauthbearer.KEY.
inline constexpr std::array kIssuerKeys{"expected.issuer",
                                        "expected.audience",
                                        "allow.unverified.audience",
                                        "subject.prefix",
                                        "user.prefix",
                                        "sub.claim.name",
                                        "clock.skew.seconds",
                                        "jwks.endpoint.url",
                                        "jwks.endpoint.ca.location",
                                        "jwks.endpoint.refresh.ms",
                                        "jwks.endpoint.retry.backoff.ms",
                                        "jwks.endpoint.retry.backoff.max.ms"};
inline constexpr std::size_t kIssuerNameBytesMax = 64;

/// Whether the name consists of a-z, 0-9, - and _, and is neither empty nor too long.
bool is_issuer_name(std::string_view name);

/// Returns the table's row for a setting of a named issuer, or nullptr.
const SettingSpec* find_issuer_setting(std::string_view name);

}  // namespace millrace
