#include "broker/handlers/17_sasl_handshake.h"

#include "base/utf8.h"
#include "broker/handler_support/authentication_failure.h"

namespace millrace::broker {
namespace {

std::vector<std::string> names_of(const SaslListener& listener) {
  std::vector<std::string> names;
  names.reserve(listener.mechanisms.size());
  for (const auto mechanism : listener.mechanisms) names.emplace_back(name_of(mechanism));
  return names;
}

/// The client chooses the mechanism's name, so the name appears only in the logged reason, and the
/// failure is counted under "other".
void refuse_mechanism(HandlerContext& context, const Call& call, const std::string& mechanism,
                      const kafka::SaslHandshakeResponse& response) {
  constexpr std::size_t kNameBytesMax = 64;
  auto answer = kafka::encode_response(call.correlation_id, call.version, response);
  fail_authentication(context, call, "other",
                      {"", fmt::format("the client asks for {}, the listener has {}",
                                       as_utf8(mechanism.substr(0, kNameBytesMax)),
                                       fmt::join(response.mechanisms, ", "))},
                      answer ? std::move(*answer) : BytesChain());
}

}  // namespace

/// On a listener without SASL the client gets an error, so that it fails with a clear message. A
/// closed connection would look like a network failure.
void start_sasl_handshake(HandlerContext& context, Call call, kafka::SaslHandshakeRequest request) {
  kafka::SaslHandshakeResponse response;
  SaslSession* const login = context.clients().sasl(call);
  if (login == nullptr) {
    response.error_code = kafka::KafkaError::kIllegalSaslState;
    auto report = make_authentication_report(call, "other", "");
    report.refusal = "the client is set up for SASL, and this listener has none";
    context.clients().report_authentication(std::move(report));
    context.reply(call, response);
    return;
  }
  const auto answer = login->on_handshake(request.mechanism, call.version, context.now().mono,
                                          context.clients().next_nonce());
  response.error_code = answer.error;
  if (answer.error != kafka::KafkaError::kIllegalSaslState)
    response.mechanisms = names_of(login->listener());
  if (answer.error == kafka::KafkaError::kUnsupportedSaslMechanism) {
    refuse_mechanism(context, call, request.mechanism, response);
  } else if (answer.closes_connection) {
    context.reply_last(call, response);
  } else {
    context.reply(call, response);
  }
}

}  // namespace millrace::broker
