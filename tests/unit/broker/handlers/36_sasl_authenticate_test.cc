#include "broker/handlers/36_sasl_authenticate.h"

#include "proto/kafka/messages/api_versions.h"
#include "proto/kafka/messages/fetch.h"
#include "tests/unit/broker/sasl/sasl_node.h"

namespace millrace::broker::sasl_test {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

const ScramClient kAnn{ScramHash::kSha256, "ann", "pencil"};
const ScramClient kBob{ScramHash::kSha256, "bob", "rubber"};

}  // namespace

TEST_CASE("SASL: SCRAM with both hashes, in every version, then requests have a principal") {
  SaslNode node;
  for (const auto hash : {ScramHash::kSha256, ScramHash::kSha512}) {
    for (std::int16_t version = 0; version <= 2; ++version) {
      const auto client = node.connect();
      const auto verdict = node.scram(client, {hash, "ann", "pencil"}, version);
      REQUIRE(verdict.session_lifetime_ms == 0);
      REQUIRE(node.broker.context(client).principal == "User:ann");
      REQUIRE(node.is_served(client));
    }
  }
  REQUIRE(node.broker.shard(0).counters().authentications.at("SCRAM-SHA-512").accepted == 3);
  REQUIRE(node.broker.authentications.at(0).principal == "User:ann");
  REQUIRE(node.broker.authentications.at(0).refusal.empty());
}

TEST_CASE("SASL: PLAIN checks users of the metadata and of the configuration") {
  SaslNode node;
  const std::pair<std::string, std::string> authentications[] = {
      {"\0ann\0pencil"s, "User:ann"},
      {"bob\0bob\0rubber"s, "User:bob"},
      {"\0configured\0from the file"s, "User:configured"}};
  for (const auto& [token, principal] : authentications) {
    const auto client = node.connect();
    REQUIRE(node.handshake(client, "PLAIN").error_code == KafkaError::kNone);
    REQUIRE(node.token(client, token).error_code == KafkaError::kNone);
    REQUIRE(node.broker.context(client).principal == principal);
    REQUIRE(node.is_served(client));
  }
}

TEST_CASE("SASL: after SaslHandshake 0 the tokens are bare, and success may be an empty frame") {
  SaslNode node;
  const auto send = [&](ConnectionId client, const std::string& token) {
    const auto id = node.broker.send_frame(client, SharedBytes::copy_of(as_bytes(token)));
    node.broker.settle();
    return node.broker.take_reply(id).value();
  };
  const auto plain = node.connect();
  REQUIRE(node.handshake(plain, "PLAIN", kBareTokens).error_code == KafkaError::kNone);
  const auto welcome = send(plain, "\0ann\0pencil"s);
  REQUIRE(welcome.kind == Reply::Kind::kSend);
  REQUIRE(welcome.frame.empty());
  REQUIRE(node.is_served(plain));

  const auto scram = node.connect();
  REQUIRE(node.handshake(scram, "SCRAM-SHA-256", kBareTokens).error_code == KafkaError::kNone);
  auto client = kAnn;
  const auto text = [](const Reply& reply) {
    const auto bytes = reply.frame.flatten();
    return std::string(as_text(bytes));
  };
  REQUIRE(client.trusts(text(send(scram, client.last(text(send(scram, client.first())))))));
  REQUIRE(node.is_served(scram));

  const auto wrong = node.connect();
  node.handshake(wrong, "PLAIN", kBareTokens);
  const auto id = node.broker.send_frame(wrong, SharedBytes::copy_of(as_bytes("\0a\0b"s)));
  node.broker.pass(100ms);
  const auto refusal = node.broker.take_reply(id).value();
  REQUIRE(refusal.kind == Reply::Kind::kNone);
  REQUIRE(refusal.is_last);
}

TEST_CASE("SASL: a failure is delayed, closes the connection, and hides which users exist") {
  SaslNode node;
  const auto refused = [&](const std::string& mechanism, auto&& talk) {
    const auto client = node.connect();
    REQUIRE(node.handshake(client, mechanism).error_code == KafkaError::kNone);
    const auto id = talk(client);
    node.broker.pass(90ms);
    REQUIRE_FALSE(node.broker.take_reply(id));
    node.broker.pass(10ms);
    const auto reply = node.broker.take_reply(id).value();
    REQUIRE(reply.is_last);
    const auto response = node.broker.decode<SaslAuthenticateResponse>(reply, 2);
    REQUIRE(response.error_code == KafkaError::kSaslAuthenticationFailed);
    REQUIRE_FALSE(node.is_served(client));
    return *response.error_message;
  };
  const auto scram = [&](ScramClient scram) {
    return refused("SCRAM-SHA-256", [&](ConnectionId client) {
      return node.send_token(client, scram.last(node.text_of(node.token(client, scram.first()))));
    });
  };
  const auto plain = [&](const std::string& token) {
    return refused("PLAIN", [&](ConnectionId client) { return node.send_token(client, token); });
  };
  const auto wrong = "authentication with SCRAM-SHA-256 failed: wrong user name or password"s;
  REQUIRE(scram({ScramHash::kSha256, "ann", "wrong"}) == wrong);
  REQUIRE(scram({ScramHash::kSha256, "eve", "pencil"}) == wrong);
  for (const auto& token : {"\0ann\0wrong"s, "\0eve\0pencil"s, "\0configured\0wrong"s})
    REQUIRE(plain(token) == "authentication with PLAIN failed: wrong user name or password");
  REQUIRE(plain("bob\0ann\0pencil"s).find("another user") != std::string::npos);

  std::vector<std::string> reasons;
  for (const auto& login : node.broker.authentications) {
    reasons.push_back(login.refusal);
    REQUIRE(login.refusal.find("pencil") == std::string::npos);
  }
  REQUIRE(reasons.at(0) == "wrong password");
  REQUIRE(reasons.at(1) == "there is no such user with a password for SCRAM-SHA-256");
  REQUIRE(reasons.at(2) == "wrong password");
  REQUIRE(reasons.at(3) == "there is no such user");
  REQUIRE(reasons.at(4) == "wrong password");
  REQUIRE(node.broker.shard(0).counters().authentications.at("SCRAM-SHA-256").refused == 2);
}

TEST_CASE("SASL: the response to an unsupported mechanism lists the supported ones") {
  SaslNode node;
  const auto client = node.connect();
  const auto id = node.broker.send(client, 1, SaslHandshakeRequest{.mechanism = "GSSAPI"});
  node.broker.pass(100ms);
  const auto reply = node.broker.take_reply(id).value();
  REQUIRE(reply.is_last);
  const auto response = node.broker.decode<SaslHandshakeResponse>(reply, 1);
  REQUIRE(response.error_code == KafkaError::kUnsupportedSaslMechanism);
  REQUIRE(response.mechanisms ==
          std::vector<std::string>{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"});
  REQUIRE(node.broker.authentications.back().refusal ==
          "the client asks for GSSAPI, the listener has SCRAM-SHA-256, SCRAM-SHA-512, PLAIN");
}

TEST_CASE("SASL: a request in the wrong SASL state closes the connection") {
  SaslNode node;
  const auto send = [&](ConnectionId client, const auto& request) {
    const auto id = node.broker.send(client, 1, request);
    node.broker.settle();
    return id;
  };
  REQUIRE(node.reason_of_close(send(node.connect(), kafka::MetadataRequest()))
              .find("before authentication") != std::string::npos);
  REQUIRE(node.reason_of_close(send(node.connect(), SaslAuthenticateRequest()))
              .find("before SaslHandshake") != std::string::npos);

  const auto curious = node.connect();
  REQUIRE(node.broker.take_reply(send(curious, kafka::ApiVersionsRequest()))->kind ==
          Reply::Kind::kSend);
  REQUIRE(node.reason_of_close(send(curious, kafka::ApiVersionsRequest())).find("second") !=
          std::string::npos);

  const auto impatient = node.connect();
  node.handshake(impatient, "PLAIN");
  REQUIRE(node.reason_of_close(send(impatient, kafka::ApiVersionsRequest()))
              .find("middle of a SASL exchange") != std::string::npos);
  const auto again = node.broker.take_reply(send(impatient, SaslHandshakeRequest())).value();
  REQUIRE(again.is_last);
  REQUIRE(node.broker.decode<SaslHandshakeResponse>(again, 1).error_code ==
          KafkaError::kIllegalSaslState);
}

TEST_CASE("SASL: after authentication, SASL requests fail and the connection stays open") {
  SaslNode node;
  const auto client = node.connect();
  node.scram(client, kAnn);
  REQUIRE(node.handshake(client, "PLAIN").error_code == KafkaError::kIllegalSaslState);
  REQUIRE(node.token(client, "x").error_code == KafkaError::kIllegalSaslState);
  REQUIRE(node.is_served(client));
}

TEST_CASE("SASL: tokens during a password check or after a failure are not processed") {
  SaslNode node;
  node.broker.passwords_run = false;
  const auto client = node.connect();
  node.handshake(client, "PLAIN");
  node.send_token(client, "\0ann\0wrong"s);
  REQUIRE(node.reason_of_close(node.send_token(client, "\0ann\0pencil"s))
              .find("before authentication has completed") != std::string::npos);
  node.broker.passwords_run = true;
  node.broker.settle();
  REQUIRE(node.reason_of_close(node.send_token(client, "\0ann\0pencil"s))
              .find("before authentication has completed") != std::string::npos);
}

TEST_CASE("SASL: one password is checked at a time, and none for a client that has gone") {
  SaslNode node;
  node.broker.passwords_run = false;
  std::vector<ConnectionId> clients;
  for (int i = 0; i < 100; ++i) {
    clients.push_back(node.connect());
    node.handshake(clients.back(), "PLAIN");
    node.send_token(clients.back(), "\0eve\0guess"s);
  }
  REQUIRE(node.broker.held_passwords() == 1);
  for (const auto client : clients) node.broker.disconnect(client);
  const auto honest = node.connect();
  node.handshake(honest, "PLAIN");
  const auto id = node.send_token(honest, "\0ann\0pencil"s);
  node.broker.passwords_run = true;
  node.broker.settle();
  REQUIRE(node.broker.response_to<SaslAuthenticateResponse>(id, 2).error_code == KafkaError::kNone);
}

TEST_CASE("SASL: a changed password or a deleted user ends its sessions, and no others") {
  SaslNode node;
  const auto scram = node.connect();
  const auto other_hash = node.connect();
  const auto plain = node.connect();
  const auto bob = node.connect();
  node.scram(scram, kAnn);
  node.scram(other_hash, {ScramHash::kSha512, "ann", "pencil"});
  node.handshake(plain, "PLAIN");
  REQUIRE(node.token(plain, "\0ann\0pencil"s).error_code == KafkaError::kNone);
  node.scram(bob, kBob);
  const auto end_of = [&](ConnectionId client) {
    return node.broker.take_reply({client, kNoRequest});
  };
  node.set_password("ann", ScramMechanism::kSha256, "crayon");
  REQUIRE(end_of(scram)->kind == Reply::Kind::kClose);
  REQUIRE(end_of(plain)->reason == "user 'ann' was deleted or has another password");
  REQUIRE_FALSE(end_of(other_hash));
  REQUIRE_FALSE(end_of(bob));
  node.set_password("bob", ScramMechanism::kSha256, nullptr);
  REQUIRE(end_of(bob));
  REQUIRE_FALSE(end_of(other_hash));
}

TEST_CASE("SASL: authentication fails if the password changes during the exchange") {
  SaslNode node;
  const auto client = node.connect();
  auto scram = kAnn;
  node.handshake(client, "SCRAM-SHA-256");
  const auto challenge = node.text_of(node.token(client, scram.first()));
  node.set_password("ann", ScramMechanism::kSha256, "crayon");
  const auto id = node.send_token(client, scram.last(challenge));
  node.broker.pass(100ms);
  REQUIRE(node.broker.response_to<SaslAuthenticateResponse>(id, 2).error_code ==
          KafkaError::kSaslAuthenticationFailed);
  REQUIRE(node.broker.authentications.back().refusal ==
          "the password was changed during authentication");
}

TEST_CASE("SASL: re-authentication needs a live session, the same user and mechanism") {
  SaslNode node(10s);
  const auto client = node.connect();
  REQUIRE(node.scram(client, kAnn).session_lifetime_ms == 10'000);
  node.broker.pass(9s);
  // A request that began before goes on.
  auto request = sim::fetch_request({{.id = node.broker.create_topic("t")}}, 17);
  request.max_wait_ms = 30'000;
  request.min_bytes = 1;
  const auto fetch = node.broker.send(client, 17, request);
  node.scram(client, kAnn);
  REQUIRE(node.handshake(client, "SCRAM-SHA-256").error_code == KafkaError::kIllegalSaslState);
  REQUIRE_FALSE(node.broker.take_reply(fetch));
  node.broker.pass(9s);
  REQUIRE(node.is_served(client));
  node.scram(client, kAnn);

  SECTION("another user") {
    node.broker.pass(2s);
    auto scram = kBob;
    node.handshake(client, "SCRAM-SHA-256");
    const auto id =
        node.send_token(client, scram.last(node.text_of(node.token(client, scram.first()))));
    node.broker.pass(100ms);
    const auto reply = node.broker.take_reply(id).value();
    REQUIRE(reply.is_last);
    REQUIRE(node.broker.authentications.back().refusal ==
            "the connection is authenticated as another user");
    REQUIRE(node.broker.context(client).principal == "User:ann");
  }
  SECTION("another mechanism") {
    node.broker.pass(2s);
    REQUIRE(node.handshake(client, "PLAIN").error_code == KafkaError::kNone);
    const auto id = node.send_token(client, "\0ann\0pencil"s);
    node.broker.pass(100ms);
    REQUIRE(node.broker.take_reply(id).value().is_last);
    REQUIRE(node.broker.authentications.back().refusal.find("cannot change to PLAIN") !=
            std::string::npos);
  }
  SECTION("too late") {
    node.broker.pass(10s + 10ms);
    REQUIRE(node.scram(client, kAnn).session_lifetime_ms == 10'000);
    REQUIRE(node.is_served(client));
    node.broker.pass(10s + 10ms);
    const auto id = node.broker.send(client, 9, kafka::MetadataRequest());
    REQUIRE(node.reason_of_close(id).find("connections.max.reauth.ms") != std::string::npos);
  }
}

}  // namespace millrace::broker::sasl_test
