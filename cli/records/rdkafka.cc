#include "cli/records/rdkafka.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/client/endpoint.h"
#include "cli/client/properties.h"
#include "cli/records/property_names.h"
#include "proto/kafka/codec/api.h"
#include "security/aws/kafka_token.h"
#include "security/system_cas.h"
#include "security/trust_store.h"

namespace millrace::cli {
namespace {

/// A node that is back is found within this. librdkafka's own 10 s are more than many a --timeout.
constexpr const char* kReconnectMsMax = "1000";

/// Whether a new connection may succeed after this refusal of MSK.
bool is_temporary_refusal(std::string_view reason) {
  return aws::is_connection_rate_refusal(reason) ||
         reason.find("Cannot change principals") != std::string_view::npos ||
         reason.find("Session too short") != std::string_view::npos;
}

void on_error(rd_kafka_t*, int error, const char* reason, void* opaque) {
  // The error alone also stands for a connection that was lost during a login.
  if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION && !is_temporary_refusal(reason) &&
      std::string_view(reason).find("SASL authentication error") != std::string_view::npos &&
      std::string_view(reason).find("Local: ") == std::string_view::npos)
    static_cast<RdTrouble*>(opaque)->set_login_refusal(reason);
  static_cast<RdTrouble*>(opaque)->set(reason, error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN);
}

void on_token_needed(rd_kafka_t* handle, const char* /*config*/, void* opaque) {
  const auto& trouble = *static_cast<const RdTrouble*>(opaque);
  const auto token = trouble.tokens->token(trouble.bootstrap_servers);
  std::array<char, 512> why{};
  if (!token) {
    rd_kafka_oauthbearer_set_token_failure(handle, token.error().message.c_str());
    return;
  }
  const auto expiry =
      std::chrono::duration_cast<std::chrono::milliseconds>(token->expires_at.time_since_epoch());
  // librdkafka only logs the principal.
  if (rd_kafka_oauthbearer_set_token(handle, token->text.c_str(), expiry.count(), "millrace",
                                     nullptr, 0, why.data(),
                                     why.size()) != RD_KAFKA_RESP_ERR_NO_ERROR)
    rd_kafka_oauthbearer_set_token_failure(handle, why.data());
}

Answer<void> set_properties(rd_kafka_conf_t* configuration, const Properties& properties,
                            RdTrouble& trouble) {
  const bool has_own_credentials = !is_login_of_librdkafka(properties);
  if (has_own_credentials) {
    CLI_LET(settings, connection_settings(properties));
    if (settings.sasl) trouble.tokens = settings.sasl->tokens;
  }
  for (const auto& [name, value] : properties) {
    const bool is_own = is_token_property(name) || (trouble.tokens && name.starts_with("sasl."));
    if (!has_own_credentials || !is_own) CLI_TRY(rd_set(configuration, name, value));
  }
  if (!trouble.tokens) return {};
  CLI_TRY(rd_set(configuration, "sasl.mechanism", "OAUTHBEARER"));
  rd_kafka_conf_set_oauthbearer_token_refresh_cb(configuration, on_token_needed);
  rd_kafka_conf_enable_sasl_queue(configuration, 1);
  return {};
}

Answer<void> maybe_set_system_cas(rd_kafka_conf_t* configuration, const Properties& properties) {
  const bool has_own_cas = std::ranges::any_of(
      properties, [](const auto& each) { return each.first.starts_with("ssl.ca."); });
  const std::string file = system_ca_file();
  if (has_own_cas || has_default_ca_paths() || file.empty()) return {};
  return rd_set(configuration, "ssl.ca.location", file);
}

// Until a client is authenticated nobody serves it: a wrong password is answered, too.
bool comes_before_requests(std::int16_t api_key) {
  return api_key == static_cast<std::int16_t>(kafka::ApiKey::kApiVersions) ||
         api_key == static_cast<std::int16_t>(kafka::ApiKey::kSaslHandshake) ||
         api_key == static_cast<std::int16_t>(kafka::ApiKey::kSaslAuthenticate);
}

rd_kafka_resp_err_t on_response(rd_kafka_t*, int, const char*, std::int32_t, std::int16_t api_key,
                                std::int16_t, std::int32_t, std::size_t, std::int64_t,
                                rd_kafka_resp_err_t error, void* trouble) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR && !comes_before_requests(api_key))
    static_cast<RdTrouble*>(trouble)->on_answer();
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

rd_kafka_resp_err_t on_new(rd_kafka_t* handle, const rd_kafka_conf_t*, void* trouble, char*,
                           std::size_t) {
  return rd_kafka_interceptor_add_on_response_received(handle, "millrace", on_response, trouble);
}

int on_certificate(rd_kafka_t*, const char*, std::int32_t, int* error, int, const char* der,
                   std::size_t der_bytes, char* why, std::size_t why_bytes, void*) {
  const auto refusal = verify_as_java_does(*error, {der, der_bytes});
  if (!refusal) return 1;
  *fmt::format_to_n(why, why_bytes - 1, "{}", *refusal).out = '\0';
  return 0;
}

// Its log lines repeat what on_error says.
void no_log(const rd_kafka_t*, int, const char*, const char*) {}

std::string joined(const std::vector<Endpoint>& endpoints) {
  std::string text;
  for (const auto& endpoint : endpoints) text += (text.empty() ? "" : ",") + endpoint.text();
  return text;
}

std::string sentence(rd_kafka_resp_err_t error) {
  std::string text = rd_kafka_err2str(error);
  for (const std::string_view prefix : {"Broker: ", "Local: "}) {
    if (text.starts_with(prefix)) text = text.substr(prefix.size());
  }
  if (!text.empty()) text[0] = static_cast<char>(std::tolower(text[0]));
  return text;
}

std::string code_of(rd_kafka_resp_err_t error) {
  std::string name = rd_kafka_err2name(error);
  return name.starts_with("_") ? name.substr(1) : name;
}

ExitCode exit_of(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
    case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT:
    case RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT:
      return ExitCode::kTimedOut;
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
    case RD_KAFKA_RESP_ERR__RESOLVE:
      return ExitCode::kUnreachable;
    default:
      return ExitCode::kFailed;
  }
}

std::string rd_authentication_hint(const std::string& refusal) {
  constexpr int kFirstWithRightNonce = 0x02060100;
  std::string hint = "the user may have been deleted, or have another password";
  if (rd_kafka_version() >= kFirstWithRightNonce || refusal.find("SCRAM") == std::string::npos)
    return hint;
  return fmt::format(
      "{}. Apache Kafka 4 also refuses the SCRAM messages of this machine's librdkafka {}; it "
      "needs 2.6.1 or later, as in Debian 13",
      hint, rd_kafka_version_str());
}

}  // namespace

void RdTrouble::set(std::string text, bool all_down) {
  const std::lock_guard lock(mutex_);
  text_ = std::move(text);
  if (all_down && !down_since_) down_since_ = std::chrono::steady_clock::now();
}

void RdTrouble::set_login_refusal(std::string text) {
  const std::lock_guard lock(mutex_);
  login_refusal_ = std::move(text);
}

std::string RdTrouble::login_refusal() const {
  const std::lock_guard lock(mutex_);
  return login_refusal_;
}

void RdTrouble::on_answer() {
  const std::lock_guard lock(mutex_);
  down_since_.reset();
}

std::string RdTrouble::text() const {
  const std::lock_guard lock(mutex_);
  return text_;
}

std::optional<std::chrono::steady_clock::time_point> RdTrouble::down_since() const {
  const std::lock_guard lock(mutex_);
  return down_since_;
}

Answer<void> rd_set(rd_kafka_conf_t* configuration, const std::string& name,
                    const std::string& value) {
  std::array<char, 512> why{};
  const auto set =
      rd_kafka_conf_set(configuration, name.c_str(), value.c_str(), why.data(), why.size());
  if (set == RD_KAFKA_CONF_OK) return {};
  // librdkafka repeats the value, too.
  if (is_secret_property(name))
    return problem(usage_problem("-X", fmt::format("-X {}: the value is not valid", name)));
  return problem(usage_problem("-X", fmt::format("-X {}={}: {}", name, value, why.data())));
}

Answer<RdConfiguration> rd_configuration(const Globals& globals, RdTrouble& trouble) {
  CLI_TRY(check_property_names(globals.properties));
  const auto endpoints = parse_endpoints(globals.bootstrap, globals.bootstrap_origin);
  if (!endpoints) return problem(endpoints.error());
  RdConfiguration configuration(rd_kafka_conf_new(), rd_kafka_conf_destroy);
  auto* const raw = configuration.get();
  rd_kafka_conf_set_opaque(raw, &trouble);
  rd_kafka_conf_set_error_cb(raw, on_error);
  rd_kafka_conf_set_log_cb(raw, no_log);
  rd_kafka_conf_set_ssl_cert_verify_cb(raw, on_certificate);
  rd_kafka_conf_interceptor_add_on_new(raw, "millrace", on_new, &trouble);
  trouble.bootstrap_servers = joined(*endpoints);
  CLI_TRY(rd_set(raw, "bootstrap.servers", trouble.bootstrap_servers));
  CLI_TRY(rd_set(raw, "client.id", "millrace"));
  // librdkafka wants its two limits of this pause to fit together: the user's are left alone.
  const bool has_pause =
      std::any_of(globals.properties.begin(), globals.properties.end(),
                  [](const auto& each) { return each.first.starts_with("reconnect.backoff."); });
  if (!has_pause) CLI_TRY(rd_set(raw, "reconnect.backoff.max.ms", kReconnectMsMax));
  CLI_TRY(maybe_set_system_cas(raw, globals.properties));
  CLI_TRY(set_properties(raw, globals.properties, trouble));
  return configuration;
}

Answer<RdHandle> rd_open(rd_kafka_type_t type, RdConfiguration configuration) {
  std::array<char, 512> why{};
  auto* const raw = rd_kafka_new(type, configuration.get(), why.data(), why.size());
  if (raw == nullptr) {
    return problem(usage_problem("-X", fmt::format("the client cannot start: {}", why.data())));
  }
  (void)configuration.release();  // now the handle's
  // Tokens are renewed on a thread of librdkafka, also while the command waits for its input.
  if (static_cast<const RdTrouble*>(rd_kafka_opaque(raw))->tokens)
    rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(raw));
  return RdHandle(raw, rd_kafka_destroy);
}

Problem rd_problem(rd_kafka_resp_err_t error, const std::string& target,
                   const std::string& attempted) {
  return {exit_of(error), code_of(error), target, fmt::format("{}: {}", attempted, sentence(error)),
          ""};
}

Answer<std::vector<std::int32_t>> rd_partitions(rd_kafka_t* handle, const std::string& topic,
                                                std::chrono::milliseconds timeout) {
  const RdTopic name(rd_kafka_topic_new(handle, topic.c_str(), nullptr), rd_kafka_topic_destroy);
  const struct rd_kafka_metadata* raw = nullptr;
  auto error = rd_kafka_metadata(handle, 0, name.get(), &raw, static_cast<int>(timeout.count()));
  const auto attempted = "cannot look up topic " + topic;
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return problem(rd_problem(error, topic, attempted));
  const std::unique_ptr<const struct rd_kafka_metadata, decltype(&rd_kafka_metadata_destroy)>
      metadata(raw, rd_kafka_metadata_destroy);
  std::vector<std::int32_t> partitions;
  for (int i = 0; i < metadata->topic_cnt; ++i) {
    error = metadata->topics[i].err;
    for (int j = 0; j < metadata->topics[i].partition_cnt; ++j) {
      partitions.push_back(metadata->topics[i].partitions[j].id);
    }
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return problem(rd_problem(error, topic, attempted));
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

Problem rd_explain_refusal(const RdTrouble& trouble, Problem problem) {
  problem.hint = rd_authentication_hint(trouble.login_refusal());
  return trouble.tokens ? trouble.tokens->explain_refusal(std::move(problem)) : problem;
}

}  // namespace millrace::cli
