#include "tests/support/contains.h"
#include "tests/unit/broker/sasl/sasl_node.h"

namespace millrace::broker::sasl_test {

using namespace std::chrono_literals;

namespace {

/// The identity provider accepts "ann" and "bob" as the tokens of those users, for a minute.
struct TokenNode : SaslNode {
  explicit TokenNode(std::optional<Duration> reauthentication = std::nullopt) {
    SaslListener& listener = config.listeners.begin()->second;
    listener.mechanisms.push_back(SaslMechanism::kOauthBearer);
    if (reauthentication)
      listener.session_lifetimes[SaslMechanism::kOauthBearer] = *reauthentication;
    broker.validate_token = [](const BearerTokenJob& job) -> Result<BearerTokenChecked::Identity> {
      REQUIRE(job.listener == BrokerHarness::kListener);
      if (job.access_token != "ann" && job.access_token != "bob")
        return fail(ErrorCode::kPermission, "the token has expired");
      return BearerTokenChecked::Identity{job.access_token, 1min};
    };
  }

  SaslAuthenticateResponse present(ConnectionId client, const std::string& access_token,
                                   const std::string& header = "n,,") {
    REQUIRE(handshake(client, "OAUTHBEARER").error_code == KafkaError::kNone);
    const RequestId id =
        send_token(client, header + "\001auth=Bearer " + access_token + "\001\001");
    broker.pass(150ms);
    return broker.response_to<SaslAuthenticateResponse>(id, 2);
  }
};

}  // namespace

TEST_CASE("SASL: a session lasts as long as its token, unless the client presents another") {
  TokenNode node;
  const auto client = node.connect();
  REQUIRE(node.present(client, "ann").session_lifetime_ms == 60'000);
  REQUIRE(node.broker.context(client).principal == "User:ann");
  node.broker.pause(50s);
  REQUIRE(node.present(client, "ann", "n,a=ann,").error_code == KafkaError::kNone);
  node.broker.pause(50s);
  REQUIRE(node.is_served(client));
  node.broker.pause(11s);
  REQUIRE_CONTAINS(node.reason_of_close(node.broker.send(client, 9, kafka::MetadataRequest())),
                   "the lifetime of its token");
}

TEST_CASE("SASL: connections.max.reauth.ms can only shorten the session of a token") {
  for (const auto& [configured, expected_ms] : {std::pair(10s, 10'000), std::pair(3600s, 60'000)}) {
    TokenNode node(configured);
    REQUIRE(node.present(node.connect(), "ann").session_lifetime_ms == expected_ms);
  }
}

TEST_CASE("SASL: a token is refused with its reason, and gives no principal") {
  TokenNode node;
  const auto authenticated = node.connect();
  node.present(authenticated, "ann");
  const std::pair<SaslAuthenticateResponse, const char*> cases[] = {
      {node.present(node.connect(), "eve"), "the token has expired"},
      {node.present(node.connect(), "ann", "n,a=bob,"), "authorization id"},
      {node.present(node.connect(), std::string(kBearerMessageBytesMax, 'a')),
       "more than 61440 bytes"},
      {node.present(authenticated, "bob"), "another user"}};
  for (const auto& [response, reason] : cases) {
    REQUIRE(response.error_code == KafkaError::kSaslAuthenticationFailed);
    REQUIRE_CONTAINS(response.error_message.value(), reason);
  }
  REQUIRE(node.broker.context(authenticated).principal == "User:ann");
  REQUIRE(std::ranges::count(node.broker.authentications, "", &AuthenticationReport::refusal) == 1);
}

}  // namespace millrace::broker::sasl_test
