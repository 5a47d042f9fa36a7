#pragma once

#include "broker/handlers/36_sasl_authenticate.h"
#include "proto/kafka/messages/metadata.h"
#include "proto/kafka/messages/sasl_handshake.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/sasl/scram_client.h"

namespace millrace::broker::sasl_test {

using controller::ScramMechanism;
using kafka::KafkaError;
using kafka::SaslAuthenticateRequest;
using kafka::SaslAuthenticateResponse;
using kafka::SaslHandshakeRequest;
using kafka::SaslHandshakeResponse;
using sim::BrokerHarness;

inline constexpr std::int16_t kTokensInRequests = 1;
inline constexpr std::int16_t kBareTokens = 0;

inline SaslConfig config_with(std::optional<Duration> session_lifetime_max) {
  SaslListener listener;
  listener.mechanisms = {SaslMechanism::kScramSha256, SaslMechanism::kScramSha512,
                         SaslMechanism::kPlain};
  listener.plain_users = {{"configured", "from the file"}};
  for (const auto mechanism : listener.mechanisms) {
    if (session_lifetime_max) listener.session_lifetimes[mechanism] = *session_lifetime_max;
  }
  SaslConfig config;
  config.listeners.emplace(BrokerHarness::kListener, std::move(listener));
  config.secret = "a secret of the process";
  return config;
}

/// A node whose listener has SASL, with user "ann", password "pencil", for both hashes, and "bob",
/// password "rubber", for SHA-256.
struct SaslNode {
  explicit SaslNode(std::optional<Duration> session_lifetime_max = std::nullopt)
      : config(config_with(session_lifetime_max)) {
    set_password("ann", ScramMechanism::kSha256, "pencil");
    set_password("ann", ScramMechanism::kSha512, "pencil");
    set_password("bob", ScramMechanism::kSha256, "rubber");
  }

  void set_password(const std::string& user, ScramMechanism mechanism, const char* password) {
    broker.commit({controller::ScramRecord{
        {user, mechanism},
        password == nullptr
            ? std::nullopt
            : std::optional(make_credential(hash_of(mechanism), password, user + " has salt"))}});
  }

  ConnectionId connect() {
    const auto id = broker.connect();
    broker.context(id).is_authenticated = false;
    return id;
  }

  template <class Response, class Request>
  Response ask(ConnectionId client, std::int16_t version, const Request& request) {
    const auto id = broker.send(client, version, request);
    broker.settle();
    return broker.response_to<Response>(id, version);
  }
  SaslHandshakeResponse handshake(ConnectionId client, const std::string& mechanism,
                                  std::int16_t version = kTokensInRequests) {
    return ask<SaslHandshakeResponse>(client, version,
                                      SaslHandshakeRequest{.mechanism = mechanism});
  }
  RequestId send_token(ConnectionId client, std::string_view token, std::int16_t version = 2) {
    SaslAuthenticateRequest request;
    request.auth_bytes = SharedBytes::copy_of(as_bytes(token));
    const auto id = broker.send(client, version, request);
    broker.settle();
    return id;
  }
  SaslAuthenticateResponse token(ConnectionId client, std::string_view token,
                                 std::int16_t version = 2) {
    return broker.response_to<SaslAuthenticateResponse>(send_token(client, token, version),
                                                        version);
  }

  /// Runs the whole exchange, and returns the response to the last token.
  SaslAuthenticateResponse scram(ConnectionId client, ScramClient scram, std::int16_t version = 2) {
    REQUIRE(handshake(client, scram.hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512")
                .error_code == KafkaError::kNone);
    const auto challenge = token(client, scram.first(), version);
    REQUIRE(challenge.error_code == KafkaError::kNone);
    auto verdict = token(client, scram.last(text_of(challenge)), version);
    REQUIRE(verdict.error_code == KafkaError::kNone);
    REQUIRE(scram.trusts(text_of(verdict)));
    return verdict;
  }
  static std::string text_of(const SaslAuthenticateResponse& response) {
    return std::string(as_text(response.auth_bytes.view()));
  }

  /// Returns why the connection is closed without a response.
  std::string reason_of_close(RequestId request) {
    const auto reply = broker.take_reply(request);
    REQUIRE(reply);
    REQUIRE(reply->kind == Reply::Kind::kClose);
    return reply->reason;
  }
  bool is_served(ConnectionId client) {
    const auto id = broker.send(client, 9, kafka::MetadataRequest());
    broker.settle();
    return broker.take_reply(id).value().kind == Reply::Kind::kSend;
  }

  SaslConfig config;
  BrokerHarness broker{{.sasl = &config}};
};

}  // namespace millrace::broker::sasl_test
