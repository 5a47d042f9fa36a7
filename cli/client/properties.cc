#include "cli/client/properties.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/client/aws_tokens.h"
#include "cli/client/provider_tokens.h"
#include "cli/client/scram_mechanism.h"

namespace millrace::cli {
namespace {

std::string lowered(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return text;
}

Problem wrong_value(const std::string& name, const std::string& value) {
  std::string allowed;
  for (const auto& spec : client_properties()) {
    if (spec.name == name) allowed = spec.values;
  }
  return usage_problem("-X", fmt::format("-X {}={}: not one of {}", name, value, allowed));
}

Answer<void> set_protocol(const std::string& value, ConnectionSettings& settings) {
  const auto protocol = lowered(value);
  if (protocol != "plaintext" && protocol != "ssl" && protocol != "sasl_plaintext" &&
      protocol != "sasl_ssl") {
    return problem(wrong_value("security.protocol", value));
  }
  settings.tls.enabled = protocol.ends_with("ssl");
  if (protocol.starts_with("sasl")) {
    settings.sasl.emplace();
  } else {
    settings.sasl.reset();
  }
  return {};
}

/// The last of several.
std::string last_value(const Properties& properties, const std::string& name) {
  const auto found = std::find_if(properties.rbegin(), properties.rend(),
                                  [&](const auto& each) { return each.first == name; });
  return found == properties.rend() ? "" : found->second;
}

std::string mechanism_in(const Properties& properties) {
  const auto mechanism = last_value(properties, "sasl.mechanism");
  return mechanism.empty() ? last_value(properties, "sasl.mechanisms") : mechanism;
}

constexpr const char* kLoginHint =
    "--command-config FILE takes it from a file; or give -X sasl.mechanism=SCRAM-SHA-256 -X "
    "sasl.username=NAME -X sasl.password=SECRET";

constexpr std::array<std::pair<const char*, std::string TokenOptions::*>, 6> kTokenProperties{{
    {"sasl.oauthbearer.token.endpoint.url", &TokenOptions::url},
    {"sasl.oauthbearer.client.id", &TokenOptions::client_id},
    {"sasl.oauthbearer.client.secret", &TokenOptions::client_secret},
    {"sasl.oauthbearer.scope", &TokenOptions::scope},
    {"sasl.oauthbearer.header.urlencode", &TokenOptions::encodes_credentials},
    {"https.ca.location", &TokenOptions::ca_file},
}};

TokenOptions token_options(const Properties& properties) {
  TokenOptions options;
  for (const auto& [name, member] : kTokenProperties)
    options.*member = last_value(properties, name);
  return options;
}

AwsProperties aws_properties_in(const Properties& properties) {
  return {mechanism_in(properties), last_value(properties, kAwsTypeProperty),
          last_value(properties, kAwsConfigProperty), last_value(properties, "sasl.jaas.config")};
}

Answer<SaslOptions> sasl_options(const Properties& properties) {
  if (const AwsProperties given = aws_properties_in(properties); given.selects_aws()) {
    auto options = parse_aws_options(given);
    if (!options) return problem(usage_problem("-X", options.error().message));
    // MSK takes the same signature in either mechanism, and librdkafka has only this one.
    return SaslOptions{"OAUTHBEARER", "", "", std::make_shared<AwsTokens>(*std::move(options))};
  }
  SaslOptions sasl;
  sasl.mechanism = mechanism_in(properties);
  if (sasl.mechanism == "OAUTHBEARER") {
    CLI_TRY(ProviderTokens::check(token_options(properties)));
    sasl.tokens = std::make_shared<ProviderTokens>(token_options(properties));
    return sasl;
  }
  sasl.user = last_value(properties, "sasl.username");
  sasl.password = last_value(properties, "sasl.password");
  if (sasl.mechanism.empty()) {
    return problem(usage_problem(
        "sasl.mechanism", "sasl.mechanism is missing: SASL authentication needs it", kLoginHint));
  }
  if (sasl.mechanism != "PLAIN" && scram_mechanism_named(sasl.mechanism) == nullptr)
    return problem(wrong_value("sasl.mechanism", sasl.mechanism));
  if (!sasl.user.empty() && !sasl.password.empty()) return sasl;
  const char* missing = sasl.user.empty() ? "sasl.username" : "sasl.password";
  return problem(usage_problem(
      missing, fmt::format("{} is missing: SASL authentication needs it", missing), kLoginHint));
}

Answer<void> set_one(const std::string& name, const std::string& value,
                     ConnectionSettings& settings) {
  auto& tls = settings.tls;
  if (name == "security.protocol") return set_protocol(value, settings);
  if (name == "client.id") settings.client_id = value;
  if (name == "ssl.ca.location") tls.ca_file = value;
  if (name == "ssl.certificate.location") tls.certificate_file = value;
  if (name == "ssl.key.location") tls.key_file = value;
  if (name == "ssl.key.password") tls.key_password = value;
  if (name == "enable.ssl.certificate.verification") {
    if (value != "true" && value != "false") return problem(wrong_value(name, value));
    tls.verify_certificate = value == "true";
  }
  if (name == "ssl.endpoint.identification.algorithm") {
    if (value != "https" && value != "none") return problem(wrong_value(name, value));
    tls.verify_host = value == "https";
  }
  return {};
}

}  // namespace

const std::vector<PropertySpec>& client_properties() {
  static const std::vector<PropertySpec> specs = {
      {"client.id", "text", "the name that nodes see in their logs and quotas"},
      {"security.protocol", "plaintext, ssl, sasl_plaintext or sasl_ssl",
       "how connections are secured"},
      {"sasl.mechanism", "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER or AWS_MSK_IAM",
       "the SASL mechanism"},
      {"sasl.username", "text", "the user to authenticate as"},
      {"sasl.password", "text", "its password; better in the file of --command-config"},
      {"sasl.oauthbearer.token.endpoint.url", "a URL",
       "the identity provider's token endpoint, or file:///PATH of a token"},
      {"sasl.oauthbearer.client.id", "text", "the client id at the identity provider"},
      {"sasl.oauthbearer.client.secret", "text",
       "its secret; better in the file of --command-config"},
      {"sasl.oauthbearer.scope", "text", "the scope to request"},
      {"sasl.oauthbearer.header.urlencode", "true or false",
       "whether the client id and its secret are URL-encoded"},
      {kAwsTypeProperty, "aws_iam", "gets the token from STS, for the AWS role"},
      {kAwsConfigProperty, "region=REGION,audience=AUDIENCE",
       "what to request from STS; for MSK only the region"},
      {"https.ca.location", "a PEM file", "certificates to trust for the token endpoint"},
      {"ssl.ca.location", "a PEM file", "certificates to trust instead of the system's"},
      {"ssl.certificate.location", "a PEM file", "the client certificate"},
      {"ssl.key.location", "a PEM file", "its private key"},
      {"ssl.key.password", "text", "the private key's password"},
      {"enable.ssl.certificate.verification", "true or false",
       "false accepts any certificate: for tests only"},
      {"ssl.endpoint.identification.algorithm", "https or none",
       "none accepts a certificate that names another host"},
  };
  return specs;
}

Answer<ConnectionSettings> connection_settings(const Properties& properties) {
  ConnectionSettings settings;
  for (const auto& [name, value] : properties) CLI_TRY(set_one(name, value, settings));
  if (!settings.sasl) return settings;
  auto sasl = sasl_options(properties);
  if (!sasl) return problem(std::move(sasl).error());
  settings.sasl = std::move(*sasl);
  return settings;
}

bool is_login_of_librdkafka(const Properties& properties) {
  ConnectionSettings settings;
  if (!set_protocol(last_value(properties, "security.protocol"), settings) || !settings.sasl)
    return false;
  if (aws_properties_in(properties).selects_aws()) return false;
  const auto mechanism = mechanism_in(properties);
  // GSSAPI is librdkafka's default, and takes no user name.
  if (mechanism.empty()) return last_value(properties, "sasl.username").empty();
  if (mechanism != "OAUTHBEARER") return mechanism == "GSSAPI";
  return token_options(properties).url.empty() ||
         lowered(last_value(properties, "sasl.oauthbearer.method")) == "oidc";
}

bool is_token_property(const std::string& name) {
  return name == kAwsTypeProperty || std::ranges::any_of(kTokenProperties, [&](const auto& each) {
           return name == each.first;
         });
}

bool is_secret_property(const std::string& name) {
  return name.ends_with("password") || name.ends_with("secret") || name.ends_with(".pem") ||
         name.ends_with(".config") || name.ends_with(".key");
}

}  // namespace millrace::cli
