#include "node/mirror/source_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/nearest.h"
#include "base/settings/jaas.h"
#include "base/settings/properties.h"

namespace millrace::node {
namespace {

/// The properties of one file. It remembers which of them were read.
class SourceProperties {
 public:
  SourceProperties(std::string file, std::vector<Property> properties) : file_(std::move(file)) {
    for (Property& property : properties) by_key_[property.key] = std::move(property);
  }

  [[nodiscard]] bool has(const std::string& key) const { return by_key_.contains(key); }
  /// Returns an empty text for a property that is not set.
  std::string take(const std::string& key) {
    taken_.push_back(key);
    const auto found = by_key_.find(key);
    return found == by_key_.end() ? "" : found->second.value;
  }
  /// For a value in which white space at the end cannot be meant.
  std::string take_trimmed(const std::string& key) {
    return std::string(absl::StripAsciiWhitespace(take(key)));
  }

  [[nodiscard]] std::string name(std::string_view key) const {
    return fmt::format("{}: {}", file_, key);
  }
  [[nodiscard]] tl::unexpected<Error> refuse(std::string_view key, std::string_view why) const {
    return fail(ErrorCode::kInvalidConfig, fmt::format("{} {}", name(key), why));
  }

  /// Returns the places of the other properties. Only a misspelled key is quoted, because a stray
  /// line may be part of a password.
  [[nodiscard]] Result<std::vector<std::string>> unused() const {
    std::vector<std::string> places;
    for (const auto& [key, property] : by_key_) {
      if (std::ranges::count(taken_, key) > 0) continue;
      const std::string_view meant = nearest_name(key, {taken_.begin(), taken_.end()});
      if (!meant.empty() && !has(std::string(meant)) && edit_distance(key, meant) <= 2) {
        return fail(ErrorCode::kInvalidConfig,
                    fmt::format("{}: there is no property {}; did you mean {}?", property.source,
                                key, meant));
      }
      places.push_back(property.source);
    }
    return places;
  }

 private:
  const std::string file_;
  std::map<std::string, Property> by_key_;
  std::vector<std::string> taken_;
};

Result<std::vector<HostPort>> bootstrap_servers_of(SourceProperties& properties) {
  constexpr const char* kKey = "bootstrap.servers";
  const std::vector<std::string> parts =
      absl::StrSplit(properties.take(kKey), absl::ByAnyChar(", \t"), absl::SkipEmpty());
  std::vector<HostPort> servers;
  for (const std::string& part : parts) {
    const std::size_t scheme = part.find("://");  // Java's clients accept SASL_SSL://host:port
    const auto server =
        parse_host_port(scheme == std::string::npos ? part : part.substr(scheme + 3));
    if (!server || server->host.empty() || server->port == 0 ||
        server->host.find('@') != std::string::npos) {
      return properties.refuse(
          kKey, fmt::format("has an entry, number {}, that is not HOST:PORT", servers.size() + 1));
    }
    servers.push_back(*server);
  }
  if (servers.empty())
    return properties.refuse(kKey, "is missing; give HOST:PORT of the source's brokers");
  if (servers.size() <= kSourceBootstrapServersMax) return servers;
  return properties.refuse(kKey,
                           fmt::format("has more than {} entries", kSourceBootstrapServersMax));
}

Result<SourceTlsOptions> source_tls_of(SourceProperties& properties) {
  SourceTlsOptions tls;
  tls.trust_store.pem = properties.take("ssl.truststore.certificates");
  tls.trust_store.password = properties.take("ssl.truststore.password");
  tls.trust_store.file = properties.take_trimmed("ssl.truststore.location");
  tls.trust_store.setting = properties.name(
      tls.trust_store.file.empty() ? "ssl.truststore.certificates" : "ssl.truststore.location");
  const std::string chain = properties.take("ssl.keystore.certificate.chain");
  const std::string key = properties.take("ssl.keystore.key");
  if (chain.empty() != key.empty())
    return properties.refuse("ssl.keystore.key",
                             "and ssl.keystore.certificate.chain need each other");
  if (!key.empty()) tls.key_store.pem = chain + "\n" + key;
  tls.key_store.password = properties.take("ssl.keystore.password");
  tls.key_store.key_password = properties.take("ssl.key.password");
  tls.key_store.file = properties.take_trimmed("ssl.keystore.location");
  tls.key_store.setting =
      properties.name(tls.key_store.file.empty() ? "ssl.keystore.key" : "ssl.keystore.location");
  // Errors quote a path, and a stray backslash would make the next line part of it.
  for (const TlsStoreOptions* store : {&tls.trust_store, &tls.key_store}) {
    if (absl::StrContains(store->file, "password") && absl::StrContains(store->file, '='))
      return fail(ErrorCode::kInvalidConfig,
                  store->setting + " includes the next line; remove the backslash at its end");
  }
  // The content of a store shows its type.
  properties.take("ssl.truststore.type");
  properties.take("ssl.keystore.type");
  constexpr const char* kHostCheck = "ssl.endpoint.identification.algorithm";
  const std::string algorithm = absl::AsciiStrToLower(properties.take_trimmed(kHostCheck));
  if (!algorithm.empty() && algorithm != "https" && algorithm != "none")
    return properties.refuse(kHostCheck, "has to be https, or empty to accept any host name");
  tls.verifies_host = algorithm == "https" || !properties.has(kHostCheck);
  return tls;
}

Result<SourceCredentials> source_credentials_of(SourceProperties& properties) {
  constexpr const char* kJaas = "sasl.jaas.config";
  SourceCredentials credentials{properties.take_trimmed("sasl.mechanism"), "", ""};
  if (credentials.mechanism != "PLAIN" && credentials.mechanism != "SCRAM-SHA-256" &&
      credentials.mechanism != "SCRAM-SHA-512") {
    return properties.refuse("sasl.mechanism",
                             "has to be SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN; a mirror cannot use "
                             "AWS_MSK_IAM, GSSAPI or OAUTHBEARER, so enable SCRAM at the source");
  }
  const std::string text = properties.take(kJaas);
  if (text.empty())
    return properties.refuse(kJaas, "is missing; it has the user name and the password");
  auto entry = parse_jaas_entry(text);
  if (!entry) return properties.refuse(kJaas, entry.error().message);
  credentials.user = entry->options["username"];
  credentials.password = entry->options["password"];
  if (credentials.user.empty() || credentials.password.empty())
    return properties.refuse(kJaas, "lacks username or password");
  return credentials;
}

}  // namespace

Result<SourceOptions> parse_source_file(std::string_view text, const std::string& file) {
  ASSIGN_OR_RETURN(std::vector<Property> lines, parse_properties(text, file));
  for (const Property& line : lines) {
    if (line.problem.empty()) continue;
    // The line itself may hold a password.
    return fail(
        ErrorCode::kInvalidConfig,
        line.source + ": not a line of the form key=value, or it has an invalid \\u escape");
  }
  SourceProperties properties(file, std::move(lines));
  SourceOptions options{file};
  ASSIGN_OR_RETURN(options.bootstrap_servers, bootstrap_servers_of(properties));
  const std::string protocol = absl::AsciiStrToUpper(properties.take_trimmed("security.protocol"));
  const bool has_tls = protocol == "SSL" || protocol == "SASL_SSL";
  const bool has_sasl = protocol == "SASL_PLAINTEXT" || protocol == "SASL_SSL";
  if (!has_tls && !has_sasl && !protocol.empty() && protocol != "PLAINTEXT")
    return properties.refuse("security.protocol",
                             "has to be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  if (has_tls) {
    ASSIGN_OR_RETURN(options.tls, source_tls_of(properties));
  }
  if (has_sasl) {
    ASSIGN_OR_RETURN(options.credentials, source_credentials_of(properties));
  }
  ASSIGN_OR_RETURN(options.ignored_lines, properties.unused());
  return options;
}

}  // namespace millrace::node
