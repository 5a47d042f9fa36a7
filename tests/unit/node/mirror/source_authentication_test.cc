#include "node/mirror/source_authentication.h"

#include <string>

#include "broker/sasl/scram_server.h"
#include "proto/kafka/codec/frame.h"
#include "proto/kafka/messages/sasl_authenticate.h"
#include "proto/kafka/messages/sasl_handshake.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using NextSaslRequest = Result<std::optional<BytesChain>>;
constexpr const char* kSourcePassword = "hunter two";

template <class Response>
NextSaslRequest pass_response(SourceAuthentication& client, const Response& response,
                              std::int16_t version) {
  return client.on_response(
      SharedBytes::own(kafka::encode_response(0, version, response).value().flatten()));
}

NextSaslRequest pass_token(SourceAuthentication& client, const std::string& token) {
  kafka::SaslAuthenticateResponse response;
  response.auth_bytes = SharedBytes::copy_of(as_bytes(token));
  return pass_response(client, response, 0);
}

std::string token_of(const NextSaslRequest& next) {
  kafka::Reader reader(SharedBytes::own(next.value().value().flatten()));
  const std::int16_t version =
      kafka::decode_request_start(reader).value().header.request_api_version;
  const auto request = kafka::SaslAuthenticateRequest::decode(reader, version).value();
  return std::string(as_text(request.auth_bytes.view()));
}

TEST_CASE("source authentication: SCRAM succeeds only if the broker has the user's keys") {
  const ScramHash hash = GENERATE(ScramHash::kSha256, ScramHash::kSha512);
  const bool has_server_key = GENERATE(true, false);
  SourceAuthentication client(
      {hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", "mirror", kSourcePassword},
      "client-nonce");
  ScramKeys keys = scram_keys(hash, salted_password(hash, kSourcePassword, "salt", 4096));
  if (!has_server_key) keys.server_key.front() ^= 1;
  const std::string first = token_of(pass_response(client, kafka::SaslHandshakeResponse(), 1));
  const broker::ScramServer server(hash, broker::parse_scram_first_message(first).value(),
                                   {"salt", keys.stored_key, keys.server_key, 4096}, "nonce");
  const std::string proof = token_of(pass_token(client, server.first_message()));
  const NextSaslRequest last = pass_token(client, server.finish(proof).value());
  if (has_server_key) {
    REQUIRE(!last.value().has_value());
  } else {
    REQUIRE_ERROR(last, ErrorCode::kPermission);
  }
}

TEST_CASE("source authentication: a rejection does not quote the password that PLAIN has sent") {
  SourceAuthentication client({"PLAIN", "mirror", kSourcePassword}, "unused");
  REQUIRE(token_of(pass_response(client, kafka::SaslHandshakeResponse(), 1)) ==
          std::string("\0mirror\0", 8) + kSourcePassword);
  kafka::SaslAuthenticateResponse response;
  response.error_code = kafka::KafkaError::kSaslAuthenticationFailed;
  response.error_message = std::string(kSourcePassword) + " is wrong";
  const NextSaslRequest next = pass_response(client, response, 0);
  REQUIRE_ERROR(next, ErrorCode::kPermission);
  REQUIRE(next.error().message.find("... is wrong") != std::string::npos);
  REQUIRE(next.error().message.find("hunter") == std::string::npos);
}

TEST_CASE("source authentication: a token gets a session, or a refusal without its secrets") {
  SourceAuthentication client("signed", aws::Credentials{"id", "key", "a+b"});
  REQUIRE(token_of(pass_response(client, kafka::SaslHandshakeResponse(), 1)) ==
          "n,,\1auth=Bearer signed\1\1");
  kafka::SaslAuthenticateResponse response;
  SECTION("a session") {
    response.session_lifetime_ms = 900'000;
    REQUIRE(!pass_response(client, response, 1).value().has_value());
    REQUIRE(client.session_lifetime().count() == 900'000);
  }
  SECTION("a refusal") {
    response.auth_bytes = SharedBytes::copy_of(as_bytes("{}"));
    REQUIRE(token_of(pass_response(client, response, 1)) == "\1");
    response.error_code = kafka::KafkaError::kSaslAuthenticationFailed;
    response.error_message = "signed, a+b, a%2Bb";
    REQUIRE(pass_response(client, response, 1).error().message.ends_with("(..., ..., ...)"));
    REQUIRE(client.is_refused());
  }
}

TEST_CASE("source authentication: no token follows a handshake that has failed") {
  SourceAuthentication client({"PLAIN", "mirror", kSourcePassword}, "unused");
  SECTION("another mechanism") {
    kafka::SaslHandshakeResponse response;
    response.error_code = kafka::KafkaError::kUnsupportedSaslMechanism;
    response.mechanisms = {"AWS_MSK_IAM"};
    const NextSaslRequest next = pass_response(client, response, 1);
    REQUIRE_ERROR(next, ErrorCode::kPermission);
    REQUIRE(next.error().message.find("it offers AWS_MSK_IAM") != std::string::npos);
  }
  SECTION("a truncated response") {
    REQUIRE_ERROR(client.on_response(SharedBytes::copy_of(as_bytes("12345"))),
                  ErrorCode::kMalformed);
  }
}

}  // namespace
}  // namespace millrace::node
