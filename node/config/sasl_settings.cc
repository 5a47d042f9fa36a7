#include "node/config/sasl_settings.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "base/settings/jaas.h"
#include "node/config/listener_settings.h"

namespace millrace::node {
namespace {

constexpr const char* kMechanismsSetting = "sasl.enabled.mechanisms";
constexpr const char* kJaasSetting = "sasl.jaas.config";

Result<std::vector<broker::SaslMechanism>> mechanisms_of(const Settings& settings,
                                                         const ListenerSpec& listener) {
  const auto setting = listener_setting_name(settings, listener.name, kMechanismsSetting);
  std::vector<broker::SaslMechanism> mechanisms;
  for (const auto& name : settings.get_list(setting)) {
    const auto mechanism = broker::parse_sasl_mechanism(name);
    if (!mechanism) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{}: {} does not exist here; there are SCRAM-SHA-256, SCRAM-SHA-512, "
                              "PLAIN and OAUTHBEARER",
                              setting, name));
    }
    if (std::find(mechanisms.begin(), mechanisms.end(), *mechanism) == mechanisms.end())
      mechanisms.push_back(*mechanism);
  }
  if (!mechanisms.empty()) return mechanisms;
  return fail(
      ErrorCode::kInvalidConfig,
      fmt::format(
          "{}: no client could authenticate at {}; name SCRAM-SHA-256, SCRAM-SHA-512 or PLAIN",
          setting, listener.name));
}

Result<broker::SaslListener> sasl_listener_of(const Settings& settings,
                                              const ListenerSpec& listener) {
  broker::SaslListener sasl;
  ASSIGN_OR_RETURN(sasl.mechanisms, mechanisms_of(settings, listener));
  const auto jaas =
      mechanism_setting_name(settings, listener.name, broker::SaslMechanism::kPlain, kJaasSetting);
  if (const auto text = settings.text(jaas); !text.empty()) {
    auto users = parse_plain_users(text);
    if (!users) return fail_in(jaas, users.error());
    sasl.plain_users = std::move(*users);
  }
  // People write the largest number for "never".
  constexpr std::int64_t kLongestMs =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::years(100)).count();
  for (const auto mechanism : sasl.mechanisms) {
    const auto ms = settings.get_long(
        mechanism_setting_name(settings, listener.name, mechanism, "connections.max.reauth.ms"));
    if (ms > 0 && ms < kLongestMs)
      sasl.session_lifetimes[mechanism] = std::chrono::milliseconds(ms);
  }
  return sasl;
}

}  // namespace

Result<std::map<std::string, std::string, std::less<>>> parse_plain_users(std::string_view jaas) {
  constexpr std::string_view kUser = "user_";
  std::map<std::string, std::string, std::less<>> users;
  ASSIGN_OR_RETURN(const auto entry, parse_jaas_entry(jaas));
  if (!entry.has_semicolon) return fail(ErrorCode::kInvalidConfig, "does not end in a semicolon");
  if (entry.module != "PlainLoginModule") return users;
  for (const auto& [option, password] : entry.options) {
    if (!option.starts_with(kUser)) continue;
    auto name = option.substr(kUser.size());
    if (name.empty() || password.empty()) {
      return fail(ErrorCode::kInvalidConfig,
                  "a user has no name or no password; it takes user_NAME=\"PASSWORD\"");
    }
    users[std::move(name)] = password;
  }
  return users;
}

Result<broker::SaslConfig> sasl_config_of(const Settings& settings,
                                          const std::vector<ListenerSpec>& listeners) {
  broker::SaslConfig config;
  for (const auto& listener : listeners) {
    if (!listener.has_sasl()) continue;
    ASSIGN_OR_RETURN(auto sasl, sasl_listener_of(settings, listener));
    config.listeners.emplace(listener.name, std::move(sasl));
  }
  config.failed_authentication_delay =
      std::chrono::milliseconds(settings.get_long("connection.failed.authentication.delay.ms"));
  return config;
}

std::string mechanism_setting_name(const Settings& settings, std::string_view listener,
                                   broker::SaslMechanism mechanism, std::string_view key) {
  auto own = absl::AsciiStrToLower(
      fmt::format("listener.name.{}.{}.{}", listener, name_of(mechanism), key));
  return settings.is_set(own) ? own : listener_setting_name(settings, listener, key);
}

std::vector<std::string> sasl_warnings(const broker::SaslConfig& config,
                                       const std::vector<ListenerSpec>& listeners) {
  std::vector<std::string> warnings;
  for (const auto& listener : listeners) {
    if (!listener.has_sasl() || listener.has_tls()) continue;
    const auto& mechanisms = config.listeners.at(listener.name).mechanisms;
    const auto has = [&](auto mechanism) { return std::ranges::count(mechanisms, mechanism) > 0; };
    warnings.push_back(fmt::format(
        "listener {} has SASL without TLS: anyone who can read the network traffic can "
        "read the records{}{}; SASL_SSL protects them",
        listener.name, has(broker::SaslMechanism::kPlain) ? " and the passwords of PLAIN" : "",
        has(broker::SaslMechanism::kOauthBearer) ? " and the access tokens" : ""));
  }
  return warnings;
}

}  // namespace millrace::node
