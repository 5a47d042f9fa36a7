#include "node/mirror/source_authentication.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/mirror/source_client.h"
#include "proto/kafka/codec/frame.h"
#include "proto/kafka/messages/sasl_authenticate.h"
#include "proto/kafka/messages/sasl_handshake.h"

namespace millrace::node {
namespace {

/// Every broker since Kafka 1.0 has these versions. With version 0 of SaslAuthenticate a broker
/// closes the connection when the session expires, and the mirror then opens a new one.
constexpr std::int16_t kSourceHandshakeVersion = 1;
constexpr std::int16_t kSourceAuthenticateVersion = 0;
/// The session of a token always expires, and this version reports when.
constexpr std::int16_t kSourceBearerVersion = 1;
constexpr std::chrono::milliseconds kSourceSessionLifetimeMax = std::chrono::hours(24);

template <class Request>
Result<BytesChain> encode_sasl_request(const Request& request, std::int16_t version) {
  return kafka::encode_request(0, "millrace-mirror", version, request);
}

template <class Response>
Result<Response> decode_sasl_response(SharedBytes frame, std::int16_t version) {
  kafka::Reader reader(std::move(frame));
  RETURN_IF_ERROR(
      kafka::decode_response_header(reader, kafka::api_info(Response::kApiKey), version));
  return Response::decode(reader, version);
}

}  // namespace

BytesChain SourceAuthentication::first_request() const {
  kafka::SaslHandshakeRequest request;
  request.mechanism = credentials_.mechanism;
  return encode_sasl_request(request, kSourceHandshakeVersion).value();
}

Result<std::optional<BytesChain>> SourceAuthentication::on_response(SharedBytes frame) {
  if (step_ == Step::kHandshake) {
    ASSIGN_OR_RETURN(const std::string token, on_handshake(std::move(frame)));
    return request_with_token(token);
  }
  ASSIGN_OR_RETURN(const std::string received, token_in(std::move(frame)));
  if (step_ == Step::kBearerError)
    return fail(ErrorCode::kMalformed, "it has refused the token without an error code");
  if (step_ == Step::kBearer && !received.empty()) {
    // Kafka refuses a token with a challenge, and sends the error after the client's response.
    step_ = Step::kBearerError;
    return request_with_token("\x01");
  }
  if (!scram_) return std::nullopt;
  if (step_ == Step::kScramFinal) {
    RETURN_IF_ERROR(scram_->check_server(received));
    return std::nullopt;
  }
  step_ = Step::kScramFinal;
  ASSIGN_OR_RETURN(const std::string proof, scram_->final_message(received));
  return request_with_token(proof);
}

/// Returns the first token of the mechanism.
Result<std::string> SourceAuthentication::on_handshake(SharedBytes frame) {
  ASSIGN_OR_RETURN(const auto response, decode_sasl_response<kafka::SaslHandshakeResponse>(
                                            std::move(frame), kSourceHandshakeVersion));
  if (response.error_code != kafka::KafkaError::kNone) {
    const std::string offered = fmt::format("it offers {}", fmt::join(response.mechanisms, ", "));
    return fail(
        ErrorCode::kPermission,
        fmt::format(
            "it does not accept {}: {}; {}", credentials_.mechanism,
            broker::describe_source_error(response.error_code,
                                          response.mechanisms.empty() ? "" : offered),
            aws_ ? "an AWS identity needs that mechanism, so check the port; that of MSK is 9098"
                 : "check sasl.mechanism and security.protocol"));
  }
  if (aws_) {
    step_ = Step::kBearer;
    return fmt::format("n,,{0}auth=Bearer {1}{0}{0}", '\x01', credentials_.password);
  }
  if (credentials_.mechanism == "PLAIN") {
    step_ = Step::kPlain;
    return '\0' + credentials_.user + '\0' + credentials_.password;
  }
  step_ = Step::kScramFirst;
  const ScramHash hash =
      credentials_.mechanism == "SCRAM-SHA-256" ? ScramHash::kSha256 : ScramHash::kSha512;
  return scram_.emplace(hash, credentials_.user, credentials_.password, nonce_).first_message();
}

Result<std::string> SourceAuthentication::token_in(SharedBytes frame) {
  ASSIGN_OR_RETURN(const auto response,
                   decode_sasl_response<kafka::SaslAuthenticateResponse>(
                       std::move(frame), aws_ ? kSourceBearerVersion : kSourceAuthenticateVersion));
  session_lifetime_ =
      std::min(std::chrono::milliseconds(response.session_lifetime_ms), kSourceSessionLifetimeMax);
  if (response.error_code == kafka::KafkaError::kNone)
    return std::string(as_text(response.auth_bytes.view()));
  step_ = Step::kRefused;
  if (aws_) {
    const std::string message =
        aws::without_secrets(response.error_message.value_or(""), *aws_, credentials_.password);
    return fail(
        ErrorCode::kPermission,
        "it rejects the token: " + broker::describe_source_error(response.error_code, message));
  }
  // With PLAIN the broker has the password, and its message might quote it.
  const std::string message =
      absl::StrReplaceAll(response.error_message.value_or(""), {{credentials_.password, "..."}});
  return fail(ErrorCode::kPermission,
              fmt::format("it rejects user '{}': {}; check sasl.jaas.config", credentials_.user,
                          broker::describe_source_error(response.error_code, message)));
}

Result<std::optional<BytesChain>> SourceAuthentication::request_with_token(
    const std::string& token) const {
  kafka::SaslAuthenticateRequest request;
  request.auth_bytes = SharedBytes::copy_of(as_bytes(token));
  ASSIGN_OR_RETURN(
      BytesChain frame,
      encode_sasl_request(request, aws_ ? kSourceBearerVersion : kSourceAuthenticateVersion));
  return std::optional(std::move(frame));
}

}  // namespace millrace::node
