#include "node/config/security_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/settings/issuer_setting.h"
#include "base/settings/listener_prefix.h"
#include "base/settings/settings.h"

namespace millrace::node {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr std::string_view kPrincipalBuilder = "principal.builder.class";

/// Returns the name without "listener.name.NAME." and without a mechanism that follows it.
Result<std::string_view> without_listener(std::string_view name, const ListenerMap& listeners) {
  if (!name.starts_with(kListenerPrefix)) return name;
  std::vector<std::string> prefixes;
  std::size_t longest = 0;
  for (const auto* const some : {&listeners.clients, &listeners.controllers}) {
    for (const auto& each : *some) {
      prefixes.push_back(listener_prefix(each.name));
      if (name.starts_with(prefixes.back())) longest = std::max(longest, prefixes.back().size());
    }
  }
  if (longest == 0) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{} matches no listener of this node; their settings begin with {}",
                            name, fmt::join(prefixes, " or ")));
  }
  name.remove_prefix(longest);
  for (const std::string_view mechanism :
       {"plain.", "scram-sha-256.", "scram-sha-512.", "gssapi.", "oauthbearer."}) {
    if (name.starts_with(mechanism)) return name.substr(mechanism.size());
  }
  return name;
}

/// Whether Kafka has this setting, even if it has no effect here.
bool is_kafka_setting(std::string_view name) {
  constexpr std::array kUnusedBeginnings{"sasl.kerberos.", "sasl.login.", "sasl.oauthbearer.",
                                         "sasl.client.", "sasl.server.max."};
  if (find_setting(name, SettingScope::kNode) != nullptr || name == "sasl.mechanism" ||
      std::ranges::any_of(kUnusedBeginnings,
                          [&](const char* each) { return name.starts_with(each); }))
    return true;
  const auto* const family = find_family(name);
  if (family == nullptr) return false;
  const auto listed = names_of(*family);
  return std::ranges::find(listed, name) != listed.end();
}

bool is_token_setting(const SettingSpec& spec) {
  return spec.name.starts_with("sasl.oauthbearer.") ||
         spec.name == "sasl.server.callback.handler.class";
}

std::optional<std::string> why_limit_is_never_read(const Property& property,
                                                   const SettingSpec& spec,
                                                   const ListenerMap& listeners) {
  for (const auto& listener : listeners.clients) {
    if (property.key == listener_prefix(listener.name) + std::string(spec.name))
      return std::nullopt;
  }
  return fmt::format("{}: {} has no effect: there is no such listener for clients", property.source,
                     property.key);
}

std::optional<std::string> why_issuer_is_never_read(const Property& property,
                                                    const ProvidersByListener& providers) {
  for (const auto& [listener, issuers] : providers) {
    for (const ProviderOptions& each : issuers) {
      if (!each.name.empty() && property.key.starts_with(each.claims.setting_prefix))
        return std::nullopt;
    }
  }
  return fmt::format(
      "{}: {} has no effect: no listener with OAUTHBEARER has that name in "
      "sasl.oauthbearer.issuers",
      property.source, property.key);
}

}  // namespace

bool is_security_setting(std::string_view name) {
  return name.starts_with("ssl.") || name.starts_with("sasl.") ||
         name.starts_with(kListenerPrefix) || name == kPrincipalBuilder ||
         name == "connections.max.reauth.ms" || name == "connection.failed.authentication.delay.ms";
}

Status check_security_name(const Property& property, const ListenerMap& listeners) {
  if (!is_security_setting(property.key)) return {};
  ASSIGN_OR_RETURN(const auto name, without_listener(property.key, listeners));
  if (name.starts_with(kIssuerSettingPrefix) && find_issuer_setting(property.key) == nullptr) {
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("{} is not a setting of an issuer; write {}NAME.KEY without a listener in "
                    "front, where NAME consists of a-z, 0-9, - and _, and KEY is one of {}",
                    property.key, kIssuerSettingPrefix, fmt::join(kIssuerKeys, ", ")));
  }
  if (!is_kafka_setting(name)) return fail(unknown_setting(name, SettingScope::kNode));
  const bool names_class = name == kPrincipalBuilder || name == "ssl.engine.factory.class";
  const bool is_default =
      property.value.empty() ||
      property.value ==
          "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";
  if (!names_class || is_default) return {};
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{}: Java code cannot run here, and clients would be let in without it; "
                          "remove it, and see ssl.principal.mapping.rules",
                          property.key));
}

std::optional<std::string> why_never_read(const Property& property, const ListenerMap& listeners) {
  const SettingSpec* const spec = find_listener_setting(property.key);
  if (spec == nullptr || spec->effect != SettingEffect::kWorks) return std::nullopt;
  if (spec->name.starts_with("max.connection"))
    return why_limit_is_never_read(property, *spec, listeners);
  if (is_token_setting(*spec)) return std::nullopt;  // see why_no_provider_reads()
  const bool is_of_tls = spec->name.starts_with("ssl.");
  const bool is_login_time = spec->name == "connections.max.reauth.ms";
  const bool is_jaas = spec->name == "sasl.jaas.config";
  // Kafka's files have a line without users for each SCRAM mechanism.
  if (is_jaas && property.value.find("user_") == std::string::npos) return std::nullopt;
  for (const auto& listener : listeners.clients) {
    if (is_of_tls ? !listener.has_tls() : !listener.has_sasl()) continue;
    const auto is_named = [&](std::string_view mechanism) {
      return property.key ==
             fmt::format("{}{}{}", listener_prefix(listener.name), mechanism, spec->name);
    };
    if (is_named("") || ((is_jaas || is_login_time) && is_named("plain.")) ||
        (is_login_time && is_named("oauthbearer.")) ||
        (is_login_time && (is_named("scram-sha-256.") || is_named("scram-sha-512."))))
      return std::nullopt;
  }
  return fmt::format(
      "{}: {} has no effect: no listener for clients with {} reads it under this name",
      property.source, property.key, is_of_tls ? "TLS" : "SASL");
}

std::optional<std::string> why_no_provider_reads(const Property& property,
                                                 const ProvidersByListener& providers) {
  if (find_issuer_setting(property.key) != nullptr)
    return why_issuer_is_never_read(property, providers);
  const SettingSpec* spec = find_setting(property.key, SettingScope::kNode);
  if (spec == nullptr) spec = find_listener_setting(property.key);
  if (spec == nullptr || !is_token_setting(*spec) || property.value.empty()) return std::nullopt;
  const bool is_of_default_issuer =
      spec->name != "sasl.oauthbearer.issuers" && !spec->name.ends_with(".class");
  for (const auto& [listener, issuers] : providers) {
    if (is_of_default_issuer &&
        std::ranges::none_of(issuers, [](const auto& each) { return each.name.empty(); }))
      continue;
    const std::string own = listener_prefix(listener);
    for (const std::string& prefix : {std::string(), own, own + "oauthbearer."}) {
      if (property.key == prefix + std::string(spec->name)) return std::nullopt;
    }
  }
  return fmt::format(
      "{}: {} has no effect: no listener with OAUTHBEARER in sasl.enabled.mechanisms reads it "
      "under this name",
      property.source, property.key);
}

}  // namespace millrace::node
