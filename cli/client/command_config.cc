#include "cli/client/command_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>

#include "base/settings/properties.h"
#include "cli/client/key_store.h"
#include "cli/client/memory_file.h"
#include "cli/text/nearest.h"
#include "security/client/client_file.h"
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

/// Interpreted by parse_client_file().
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

void add_if_set(Properties& properties, const char* name, const std::string& value) {
  if (!value.empty()) properties.emplace_back(name, value);
}

/// librdkafka and the command's own client take only PEM files.
Answer<void> add_stores(const ClientFile& file, Properties& properties) {
  if (const TlsStoreOptions& trust = file.trust_store; trust.is_set()) {
    CLI_LET(certificates, trust.pem.empty() ? trusted_certificates(trust.file, trust.password)
                                            : make_memory_file(normalize_pem(trust.pem)));
    properties.emplace_back("ssl.ca.location", certificates);
  }
  if (const TlsStoreOptions& own = file.key_store; own.is_set()) {
    CLI_LET(store, own.pem.empty() ? Answer<std::string>(own.file)
                                   : make_memory_file(normalize_pem(own.pem)));
    CLI_LET(files, own_certificate(store, own.password, own.key_password));
    properties.emplace_back("ssl.certificate.location", files.certificates);
    properties.emplace_back("ssl.key.location", files.key);
  }
  add_if_set(properties, "ssl.ca.location", file.ca_file);
  add_if_set(properties, "ssl.certificate.location", file.certificate_file);
  add_if_set(properties, "ssl.key.location", file.key_file);
  add_if_set(properties, "ssl.key.password", file.key_store.key_password);
  return {};
}

Answer<void> add_credentials(const ClientFile& file, const std::string& name,
                             Properties& properties) {
  constexpr std::array kModules{"", "ScramLoginModule", "PlainLoginModule",
                                "OAuthBearerLoginModule", "IAMLoginModule"};
  if (!has_name(kModules, file.login_module)) {
    return problem(usage_problem(
        "sasl.jaas.config",
        name + ": sasl.jaas.config names a login module that this command does not have",
        "it has ScramLoginModule, PlainLoginModule, OAuthBearerLoginModule and IAMLoginModule"));
  }
  add_if_set(properties, "sasl.mechanism", file.mechanism);
  add_if_set(properties, "sasl.username", file.user);
  add_if_set(properties, "sasl.password", file.password);
  add_if_set(properties, "sasl.oauthbearer.client.id", file.oauth_client_id);
  add_if_set(properties, "sasl.oauthbearer.client.secret", file.oauth_client_secret);
  add_if_set(properties, "sasl.oauthbearer.scope", file.oauth_scope);
  if (!file.aws) return {};
  if (const auto options = parse_aws_options(*file.aws); !options)
    return problem(usage_problem("--command-config", name + ": " + options.error().message));
  add_if_set(properties, kAwsTypeProperty, file.aws->type);
  add_if_set(properties, kAwsConfigProperty, file.aws->config);
  add_if_set(properties, "sasl.jaas.config", file.aws->jaas);
  return {};
}

}  // namespace

Answer<CommandConfig> parse_command_config(std::string_view text, const std::string& name) {
  const Result<ClientFile> file = parse_client_file(text, name);
  if (!file) return problem(usage_problem("--command-config", file.error().message));
  CommandConfig config;
  for (const Property& other : file->others) {
    CLI_TRY(check_name(other));
    // They are only among the others if they are for another cloud.
    if (other.key == kAwsTypeProperty || other.key == kAwsConfigProperty) continue;
    if (!has_name(kSameNames, other.key) && !is_own_name(other.key)) continue;
    if (!other.problem.empty()) return problem(usage_problem(other.key, other.problem));
    add_if_set(config.properties, other.key.c_str(), other.value);
  }
  if (!file->bootstrap_servers.empty()) config.bootstrap_servers = file->bootstrap_servers;
  add_if_set(config.properties, "security.protocol", file->protocol);
  if (file->verifies_host)
    config.properties.emplace_back("ssl.endpoint.identification.algorithm",
                                   *file->verifies_host ? "https" : "none");
  CLI_TRY(add_credentials(*file, name, config.properties));
  CLI_TRY(add_stores(*file, config.properties));
  return config;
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
