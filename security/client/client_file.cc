#include "security/client/client_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/nearest.h"
#include "base/settings/jaas.h"
#include "security/config_variables.h"

namespace millrace {
namespace {

/// The properties of one file that have not been interpreted yet, and the first error.
class UnreadProperties {
 public:
  UnreadProperties(std::string file, std::vector<Property> properties) : file_(std::move(file)) {
    for (Property& property : properties) by_key_[property.key] = std::move(property);
  }

  [[nodiscard]] bool has(const std::string& key) const { return by_key_.contains(key); }
  /// Returns a value without white space at its ends, and leaves the property unread.
  [[nodiscard]] std::string peek(const std::string& key) const {
    return has(key) ? std::string(absl::StripAsciiWhitespace(by_key_.at(key).value)) : "";
  }
  /// Returns `fallback` for a property that is empty or not set.
  std::string take(const std::string& key, const std::string& fallback = "") {
    const auto found = by_key_.extract(key);
    if (!found) absent_.push_back(key);
    if (found && !found.mapped().problem.empty()) set_error(found.mapped().problem);
    return found && !found.mapped().value.empty() ? found.mapped().value : fallback;
  }
  /// For a value in which white space at the end cannot be meant.
  std::string take_trimmed(const std::string& key, const std::string& fallback = "") {
    return std::string(absl::StripAsciiWhitespace(take(key, fallback)));
  }
  /// Errors quote a path, and a stray backslash would make the next line part of it.
  std::string take_path(const std::string& key) {
    std::string path = take_trimmed(key);
    if (absl::StrContains(path, "password") && absl::StrContains(path, '='))
      refuse(key, "includes the next line; remove the backslash at its end");
    return path;
  }
  [[nodiscard]] std::string name(std::string_view key) const {
    return fmt::format("{}: {}", file_, key);
  }
  void refuse(std::string_view key, std::string_view why) {
    set_error(fmt::format("{} {}", name(key), why));
  }

  /// Returns the other properties. Only a misspelled key is quoted, because a stray line may be
  /// part of a password.
  Result<std::vector<Property>> finish() {
    std::vector<Property> others;
    for (auto& [key, property] : by_key_) {
      const std::string_view meant = nearest_name(key, {absent_.begin(), absent_.end()});
      // librdkafka's ssl.crl.location is close to ssl.ca.location.
      if (!meant.empty() && edit_distance(key, meant) <= 2 && key != "ssl.crl.location")
        set_error(fmt::format("{}: there is no property {}; did you mean {}?", property.source, key,
                              meant));
      others.push_back(std::move(property));
    }
    if (!error_.empty()) return fail(ErrorCode::kInvalidConfig, error_);
    return others;
  }

 private:
  void set_error(const std::string& message) {
    if (error_.empty()) error_ = message;
  }

  const std::string file_;
  std::map<std::string, Property> by_key_;
  std::vector<std::string> absent_;
  std::string error_;
};

void read_tls_properties(UnreadProperties& properties, ClientFile& file) {
  TlsStoreOptions& trust = file.trust_store;
  trust.pem = properties.take("ssl.truststore.certificates");
  trust.password = properties.take("ssl.truststore.password");
  trust.file = properties.take_path("ssl.truststore.location");
  trust.setting = properties.name(trust.file.empty() ? "ssl.truststore.certificates"
                                                     : "ssl.truststore.location");

  TlsStoreOptions& own = file.key_store;
  const std::string chain = properties.take("ssl.keystore.certificate.chain");
  const std::string key = properties.take("ssl.keystore.key");
  if (chain.empty() != key.empty())
    properties.refuse("ssl.keystore.key", "and ssl.keystore.certificate.chain need each other");
  if (!key.empty()) own.pem = chain + "\n" + key;
  own.password = properties.take("ssl.keystore.password");
  own.key_password = properties.take("ssl.key.password");
  own.file = properties.take_path("ssl.keystore.location");
  own.setting = properties.name(own.file.empty() ? "ssl.keystore.key" : "ssl.keystore.location");
  // The content of a store shows its type.
  properties.take("ssl.truststore.type");
  properties.take("ssl.keystore.type");
  file.ca_file = properties.take_path("ssl.ca.location");
  file.certificate_file = properties.take_path("ssl.certificate.location");
  file.key_file = properties.take_path("ssl.key.location");

  constexpr const char* kHostCheck = "ssl.endpoint.identification.algorithm";
  const bool is_set = properties.has(kHostCheck);
  const std::string algorithm = absl::AsciiStrToLower(properties.take_trimmed(kHostCheck));
  if (!algorithm.empty() && algorithm != "https" && algorithm != "none")
    properties.refuse(kHostCheck, "has to be https, or empty to accept any host name");
  if (is_set) file.verifies_host = algorithm == "https";
}

void read_aws_properties(UnreadProperties& properties, const std::string& jaas_text,
                         const JaasEntry& jaas, ClientFile& file) {
  const bool has_iam_module = jaas.module == "IAMLoginModule";
  if (has_iam_module && file.mechanism.empty()) file.mechanism = kMskIamMechanism;
  for (const char* key :
       {"sasl.login.callback.handler.class", "sasl.client.callback.handler.class"}) {
    const std::string handler = properties.peek(key);
    const bool is_of_oauth = handler.ends_with(".IAMOAuthBearerLoginCallbackHandler");
    if (is_of_oauth && file.mechanism == "OAUTHBEARER") file.mechanism = kMskIamMechanism;
    if (file.mechanism == kMskIamMechanism &&
        (is_of_oauth || handler.ends_with(".IAMClientCallbackHandler")))
      properties.take(key);
  }
  if (AwsProperties{file.mechanism, properties.peek(kAwsTypeProperty)}.selects_aws()) {
    properties.take("sasl.oauthbearer.method");  // confluent-kafka requires it
    file.aws = AwsProperties{file.mechanism, properties.take_trimmed(kAwsTypeProperty),
                             properties.take(kAwsConfigProperty), jaas_text};
  } else if (has_iam_module || std::ranges::any_of(jaas.options, [](const auto& each) {
               return each.first.starts_with("aws");
             })) {
    properties.refuse("sasl.jaas.config",
                      "is for MSK's IAM authentication; set sasl.mechanism=AWS_MSK_IAM");
  }
}

void read_sasl_properties(UnreadProperties& properties, ClientFile& file) {
  constexpr const char* kJaas = "sasl.jaas.config";
  const auto refuse = [&](const std::string& why) {
    properties.refuse(kJaas,
                      why +
                          "; it looks like org.apache.kafka.common.security.scram.ScramLoginModule "
                          "required username=\"NAME\" password=\"SECRET\";");
  };
  JaasEntry jaas;
  const std::string text = properties.take(kJaas);
  if (!text.empty()) {
    auto entry = parse_jaas_entry(text);
    if (!entry && absl::StrContains(text, "IAMLoginModule"))
      return properties.refuse(kJaas, entry.error().message);
    if (!entry) return refuse(entry.error().message);
    jaas = std::move(*entry);
  }
  const bool is_plain = jaas.module == "PlainLoginModule";
  file.login_module = jaas.module;
  file.mechanism = properties.take_trimmed(
      "sasl.mechanism", properties.take("sasl.mechanisms", is_plain ? "PLAIN" : ""));
  file.user = properties.take("sasl.username", jaas.options["username"]);
  file.password = properties.take("sasl.password", jaas.options["password"]);
  if ((is_plain || jaas.module == "ScramLoginModule") &&
      (file.user.empty() || file.password.empty()))
    refuse("lacks username or password");
  const auto of_oauth_client = [&](const std::string& name, const char* in_jaas) {
    return properties.take(
        "sasl.oauthbearer." + name,
        properties.take("sasl.oauthbearer.client.credentials." + name, jaas.options[in_jaas]));
  };
  file.oauth_client_id = of_oauth_client("client.id", "clientId");
  file.oauth_client_secret = of_oauth_client("client.secret", "clientSecret");
  file.oauth_scope = properties.take("sasl.oauthbearer.scope", jaas.options["scope"]);
  read_aws_properties(properties, text, jaas, file);
}

}  // namespace

Result<ClientFile> parse_client_file(std::string_view text, const std::string& name) {
  ASSIGN_OR_RETURN(std::vector<Property> lines, parse_properties(text, name));
  for (const Property& line : lines) {
    if (line.problem.empty()) continue;
    // The line itself may hold a password.
    return fail(
        ErrorCode::kInvalidConfig,
        line.source + ": not a line of the form key=value, or it has an invalid \\u escape");
  }
  expand_variables(lines);
  UnreadProperties properties(name, lines);
  ClientFile file;
  file.bootstrap_servers = properties.take("bootstrap.servers");
  const std::string& protocol = file.protocol =
      absl::AsciiStrToLower(properties.take_trimmed("security.protocol"));
  if (!protocol.empty() && protocol != "plaintext" && protocol != "ssl" &&
      protocol != "sasl_plaintext" && protocol != "sasl_ssl")
    properties.refuse("security.protocol", "has to be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  read_tls_properties(properties, file);
  read_sasl_properties(properties, file);
  for (const Property& line : lines) {
    const bool is_unused = (line.key.starts_with("ssl.") && !protocol.ends_with("ssl")) ||
                           (line.key.starts_with("sasl.") && !protocol.starts_with("sasl"));
    if (is_unused && !properties.has(line.key)) file.unused_lines.push_back(line.source);
  }
  ASSIGN_OR_RETURN(file.others, properties.finish());
  return file;
}

}  // namespace millrace
