#include "node/config/sasl_settings.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "node/config/listener_settings.h"

namespace millrace::node {
namespace {

constexpr const char* kMechanismsSetting = "sasl.enabled.mechanisms";
constexpr const char* kJaasSetting = "sasl.jaas.config";

/// Cuts a line of JAAS into words. A quoted part of a word may have blanks, and quotes after a
/// backslash.
class JaasWords {
 public:
  explicit JaasWords(std::string_view text) : text_(text) {}

  /// Nothing at the end, which is a semicolon. Errors: kInvalidConfig.
  Result<std::optional<std::string>> next() {
    while (!text_.empty() && absl::ascii_isspace(static_cast<unsigned char>(text_.front())))
      text_.remove_prefix(1);
    if (text_.empty()) return fail(ErrorCode::kInvalidConfig, "it does not end in a semicolon");
    if (text_.front() == ';') return std::optional<std::string>();
    std::string word;
    while (!text_.empty() && text_.front() != ';' &&
           !absl::ascii_isspace(static_cast<unsigned char>(text_.front()))) {
      const char c = take();
      if (c != '"' && c != '\'') {
        word += c;
      } else if (!take_quoted(c, word)) {
        return fail(ErrorCode::kInvalidConfig, "a quote does not end");
      }
    }
    return std::optional(std::move(word));
  }

 private:
  char take() {
    const char c = text_.front();
    text_.remove_prefix(1);
    return c;
  }
  bool take_quoted(char quote, std::string& word) {
    while (!text_.empty()) {
      char c = take();
      if (c == quote) return true;
      if (c == '\\' && !text_.empty()) c = take();
      word += c;
    }
    return false;
  }

  std::string_view text_;
};

Result<std::vector<broker::SaslMechanism>> mechanisms_of(const Settings& settings,
                                                         const ListenerSpec& listener) {
  const auto setting = listener_setting_name(settings, listener.name, kMechanismsSetting);
  std::vector<broker::SaslMechanism> mechanisms;
  for (const auto& name : settings.get_list(setting)) {
    const auto mechanism = broker::parse_sasl_mechanism(name);
    if (!mechanism) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{}: {} does not exist here; there are SCRAM-SHA-256, SCRAM-SHA-512 "
                              "and PLAIN",
                              setting, name));
    }
    if (std::find(mechanisms.begin(), mechanisms.end(), *mechanism) == mechanisms.end())
      mechanisms.push_back(*mechanism);
  }
  if (!mechanisms.empty()) return mechanisms;
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{}: nobody could log in at {}; name SCRAM-SHA-256, SCRAM-SHA-512 or "
                          "PLAIN",
                          setting, listener.name));
}

/// Kafka wants the mechanism in the name; without it the line holds for all.
std::string jaas_setting_of(const Settings& settings, const ListenerSpec& listener) {
  const auto of_plain = fmt::format(
      "listener.name.{}.plain.{}", absl::AsciiStrToLower(std::string(listener.name)), kJaasSetting);
  if (settings.is_set(of_plain)) return of_plain;
  return listener_setting_name(settings, listener.name, kJaasSetting);
}

Result<broker::SaslListener> sasl_listener_of(const Settings& settings,
                                              const ListenerSpec& listener) {
  broker::SaslListener sasl;
  ASSIGN_OR_RETURN(sasl.mechanisms, mechanisms_of(settings, listener));
  const auto jaas = jaas_setting_of(settings, listener);
  if (const auto text = settings.text(jaas); !text.empty()) {
    auto users = parse_plain_users(text);
    if (!users) return fail_in(jaas, users.error());
    sasl.plain_users = std::move(*users);
  }
  const auto login_time_ms = settings.get_long(
      listener_setting_name(settings, listener.name, "connections.max.reauth.ms"));
  // People write the largest number for "never".
  constexpr std::int64_t kLongestMs =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::years(100)).count();
  if (login_time_ms > 0 && login_time_ms < kLongestMs)
    sasl.login_time_max = std::chrono::milliseconds(login_time_ms);
  return sasl;
}

}  // namespace

Result<std::map<std::string, std::string, std::less<>>> parse_plain_users(std::string_view jaas) {
  constexpr std::string_view kUser = "user_";
  std::map<std::string, std::string, std::less<>> users;
  JaasWords words(jaas);
  ASSIGN_OR_RETURN(const auto module, words.next());
  if (!module) return fail(ErrorCode::kInvalidConfig, "it names no login module");
  while (true) {
    ASSIGN_OR_RETURN(const auto word, words.next());
    if (!word) break;
    const auto equals = word->find('=');
    if (!word->starts_with(kUser) || equals == std::string::npos) continue;
    auto name = word->substr(kUser.size(), equals - kUser.size());
    auto password = word->substr(equals + 1);
    if (name.empty() || password.empty()) {
      return fail(ErrorCode::kInvalidConfig,
                  "a user has no name or no password; it takes user_NAME=\"PASSWORD\"");
    }
    users[std::move(name)] = std::move(password);
  }
  if (!module->ends_with("PlainLoginModule")) users.clear();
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
  config.refusal_delay =
      std::chrono::milliseconds(settings.get_long("connection.failed.authentication.delay.ms"));
  return config;
}

std::vector<std::string> sasl_warnings(const broker::SaslConfig& config,
                                       const std::vector<ListenerSpec>& listeners) {
  std::vector<std::string> warnings;
  for (const auto& listener : listeners) {
    if (!listener.has_sasl() || listener.has_tls()) continue;
    const auto& mechanisms = config.listeners.at(listener.name).mechanisms;
    const bool has_plain = std::find(mechanisms.begin(), mechanisms.end(),
                                     broker::SaslMechanism::kPlain) != mechanisms.end();
    warnings.push_back(
        fmt::format("listener {} has SASL without TLS: whoever can read the network reads the "
                    "records{}; SASL_SSL protects them",
                    listener.name, has_plain ? " and the passwords of PLAIN" : ""));
  }
  return warnings;
}

}  // namespace millrace::node
