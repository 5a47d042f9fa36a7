#include "cli/client/command_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>

#include "base/settings/properties.h"
#include "cli/client/jaas.h"
#include "cli/client/key_store.h"
#include "cli/client/memory_file.h"
#include "cli/text/nearest.h"
#include "security/pem_text.h"

namespace millrace::cli {
namespace {

/// Properties of Kafka's clients that have the same name and meaning in librdkafka.
constexpr std::array kSameNames{"acks",
                                "batch.size",
                                "client.id",
                                "client.rack",
                                "compression.type",
                                "enable.idempotence",
                                "isolation.level",
                                "linger.ms",
                                "max.in.flight.requests.per.connection"};

/// Translated below.
constexpr std::array kTranslatedNames{"bootstrap.servers",
                                      "sasl.jaas.config",
                                      "sasl.mechanism",
                                      "security.protocol",
                                      "ssl.endpoint.identification.algorithm",
                                      "ssl.key.password",
                                      "ssl.keystore.certificate.chain",
                                      "ssl.keystore.key",
                                      "ssl.keystore.location",
                                      "ssl.keystore.password",
                                      "ssl.truststore.certificates",
                                      "ssl.truststore.location",
                                      "ssl.truststore.password"};

/// Properties of Kafka's clients that this command ignores.
constexpr std::array kIgnoredNames{
    "allow.auto.create.topics",
    "auto.commit.interval.ms",
    "auto.offset.reset",
    "bootstrap.controllers",
    "buffer.memory",
    "check.crcs",
    "client.dns.lookup",
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.zstd.level",
    "config.providers",
    "connections.max.idle.ms",
    "default.api.timeout.ms",
    "delivery.timeout.ms",
    "enable.auto.commit",
    "enable.metrics.push",
    "exclude.internal.topics",
    "fetch.max.bytes",
    "fetch.max.wait.ms",
    "fetch.min.bytes",
    "group.id",
    "group.instance.id",
    "group.protocol",
    "group.remote.assignor",
    "heartbeat.interval.ms",
    "interceptor.classes",
    "key.deserializer",
    "key.serializer",
    "max.block.ms",
    "max.partition.fetch.bytes",
    "max.poll.interval.ms",
    "max.poll.records",
    "max.request.size",
    "metadata.max.age.ms",
    "metadata.max.idle.ms",
    "metadata.recovery.rebootstrap.trigger.ms",
    "metadata.recovery.strategy",
    "metric.reporters",
    "metrics.num.samples",
    "metrics.recording.level",
    "metrics.sample.window.ms",
    "partition.assignment.strategy",
    "partitioner.class",
    "receive.buffer.bytes",
    "reconnect.backoff.max.ms",
    "reconnect.backoff.ms",
    "request.timeout.ms",
    "retries",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "sasl.client.callback.handler.class",
    "security.providers",
    "send.buffer.bytes",
    "session.timeout.ms",
    "socket.connection.setup.timeout.max.ms",
    "socket.connection.setup.timeout.ms",
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    "ssl.engine.factory.class",
    "ssl.keymanager.algorithm",
    "ssl.keystore.type",  // detected from the content of the file
    "ssl.protocol",
    "ssl.provider",
    "ssl.secure.random.implementation",
    "ssl.trustmanager.algorithm",
    "ssl.truststore.type",
    "transaction.timeout.ms",
    "transactional.id",
    "value.deserializer",
    "value.serializer",
};
constexpr std::array kIgnoredFamilies{"sasl.kerberos.", "sasl.login.", "sasl.oauthbearer.",
                                      "partitioner.",   "share.",      "transaction."};

using PropertyValues = std::map<std::string, std::string>;

template <std::size_t N>
bool has_name(const std::array<const char*, N>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool is_own_name(const std::string& name) {
  const auto& specs = client_properties();
  return std::any_of(specs.begin(), specs.end(),
                     [&](const PropertySpec& spec) { return spec.name == name; });
}

/// Accepts unknown names as Kafka does, because they may belong to plugins. Rejects a name that
/// looks like a misspelling of one of Kafka's.
Answer<void> check_name(const Property& property) {
  const auto& name = property.key;
  const bool is_known = has_name(kSameNames, name) || has_name(kTranslatedNames, name) ||
                        has_name(kIgnoredNames, name) || is_own_name(name) ||
                        std::any_of(kIgnoredFamilies.begin(), kIgnoredFamilies.end(),
                                    [&](const char* family) { return name.starts_with(family); });
  if (is_known) return {};
  std::vector<std::string> names(kTranslatedNames.begin(), kTranslatedNames.end());
  names.insert(names.end(), kSameNames.begin(), kSameNames.end());
  names.insert(names.end(), kIgnoredNames.begin(), kIgnoredNames.end());
  const auto near = did_you_mean(name, names);
  if (near.empty()) return {};
  return problem(
      usage_problem(name, fmt::format("{}: there is no property {}", property.source, name), near));
}

std::string small_letters(std::string text) {
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  return text;
}

std::string value_of(const PropertyValues& values, const char* name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

/// Collects the equivalent -X properties.
class Translation {
 public:
  Translation(const PropertyValues& values, const std::string& file)
      : values_(values), file_(file) {}

  Answer<CommandConfig> run() {
    for (const char* name : kSameNames) copy(name, value_of(values_, name));
    copy("security.protocol", small_letters(value_of(values_, "security.protocol")));
    copy("sasl.mechanism", value_of(values_, "sasl.mechanism"));
    if (values_.contains("ssl.endpoint.identification.algorithm")) {
      const auto algorithm =
          small_letters(value_of(values_, "ssl.endpoint.identification.algorithm"));
      add("ssl.endpoint.identification.algorithm", algorithm.empty() ? "none" : algorithm);
    }
    CLI_TRY(log_in());
    copy("sasl.oauthbearer.client.id",
         value_of(values_, "sasl.oauthbearer.client.credentials.client.id"));
    copy("sasl.oauthbearer.client.secret",
         value_of(values_, "sasl.oauthbearer.client.credentials.client.secret"));
    CLI_TRY(trust());
    CLI_TRY(identify());
    copy("ssl.key.password", value_of(values_, "ssl.key.password"));
    for (const auto& [name, value] : values_) {
      if (is_own_name(name) && !has_name(kSameNames, name) && !has_name(kTranslatedNames, name))
        add(name, value);
    }
    const auto servers = value_of(values_, "bootstrap.servers");
    if (!servers.empty()) config_.bootstrap_servers = servers;
    return std::move(config_);
  }

 private:
  void add(const std::string& name, const std::string& value) {
    config_.properties.emplace_back(name, value);
  }
  void copy(const std::string& name, const std::string& value) {
    if (!value.empty()) add(name, value);
  }

  Answer<void> log_in() {
    const auto text = value_of(values_, "sasl.jaas.config");
    if (text.empty()) return {};
    const auto login = parse_jaas(text, file_);
    if (!login) return problem(login.error());
    if (login->module == "OAuthBearerLoginModule") {
      copy("sasl.oauthbearer.client.id", login->username);
      copy("sasl.oauthbearer.client.secret", login->password);
      copy("sasl.oauthbearer.scope", login->scope);
      return {};
    }
    if (login->module == "PlainLoginModule" && !values_.contains("sasl.mechanism"))
      add("sasl.mechanism", "PLAIN");
    add("sasl.username", login->username);
    add("sasl.password", login->password);
    return {};
  }

  Answer<void> trust() {
    const auto inline_certificates = value_of(values_, "ssl.truststore.certificates");
    const auto store = value_of(values_, "ssl.truststore.location");
    if (inline_certificates.empty() && store.empty()) return {};
    const auto file =
        inline_certificates.empty()
            ? trusted_certificates(store, value_of(values_, "ssl.truststore.password"))
            : make_memory_file(normalize_pem(inline_certificates));
    if (!file) return problem(file.error());
    add("ssl.ca.location", *file);
    return {};
  }

  Answer<void> identify() {
    const auto chain = value_of(values_, "ssl.keystore.certificate.chain");
    const auto key = value_of(values_, "ssl.keystore.key");
    const auto store = value_of(values_, "ssl.keystore.location");
    PemFiles files;
    if (!chain.empty() && !key.empty()) {
      const auto chain_file = make_memory_file(normalize_pem(chain));
      const auto key_file = make_memory_file(normalize_pem(key));
      if (!chain_file || !key_file)
        return problem(chain_file ? key_file.error() : chain_file.error());
      files = {*chain_file, *key_file};
    } else if (!store.empty()) {
      auto read = own_certificate(store, value_of(values_, "ssl.keystore.password"),
                                  value_of(values_, "ssl.key.password"));
      if (!read) return problem(read.error());
      files = std::move(*read);
    } else {
      return {};
    }
    add("ssl.certificate.location", files.certificates);
    add("ssl.key.location", files.key);
    return {};
  }

  const PropertyValues& values_;
  const std::string& file_;
  CommandConfig config_;
};

}  // namespace

Answer<CommandConfig> parse_command_config(std::string_view text, const std::string& name) {
  const auto properties = parse_properties(text, name);
  if (!properties) return problem(usage_problem("--command-config", properties.error().message));
  PropertyValues values;
  for (const auto& property : *properties) {
    // The line itself may hold a password.
    if (!property.problem.empty()) {
      return problem(usage_problem(
          "--command-config",
          fmt::format("{}: not a line of the form key=value, or it has an invalid \\u escape",
                      property.source)));
    }
    CLI_TRY(check_name(property));
    values[property.key] = property.value;
  }
  return Translation(values, name).run();
}

Answer<CommandConfig> read_command_config(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kPropertiesBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad()) {
    return problem(usage_problem("--command-config",
                                 fmt::format("cannot read {}: {}", path, std::strerror(errno))));
  }
  text.resize(static_cast<std::size_t>(file.gcount()));
  return parse_command_config(text, path);
}

}  // namespace millrace::cli
