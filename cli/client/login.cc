#include "cli/client/login.h"

#include <fmt/format.h>

#include "base/check.h"
#include "cli/client/scram_mechanism.h"
#include "cli/client/token_source.h"
#include "security/base64.h"
#include "security/scram_client.h"

namespace millrace::cli {
namespace {

constexpr std::size_t kNonceBytes = 24;

Problem distrusted(const std::string& node, const Error& error) {
  return {ExitCode::kFailed, "SASL_AUTHENTICATION_FAILED", node,
          fmt::format("cannot authenticate to {}: {}", node, error.message),
          "check the address: the password was not sent"};
}

Answer<void> log_in_by_scram(ScramClient client, const std::string& node, const SendToken& send) {
  const auto first = send(client.first_message());
  if (!first) return problem(first.error());
  const auto proof = client.final_message(as_text(first->view()));
  if (!proof) return problem(distrusted(node, proof.error()));
  const auto last = send(*proof);
  if (!last) return problem(last.error());
  const auto checked = client.check_server(as_text(last->view()));
  if (!checked) return problem(distrusted(node, checked.error()));
  return {};
}

Answer<void> authenticate_by_token(TokenSource& tokens, const std::string& node,
                                   const SendToken& send) {
  CLI_LET(token, tokens.token(node));
  CLI_LET(challenge, send(fmt::format("n,,{0}auth=Bearer {1}{0}{0}", '\x01', token.text)));
  // Kafka refuses a token with a challenge, and sends the error after the client's response.
  if (!challenge.empty()) CLI_TRY(send("\x01"));
  return {};
}

}  // namespace

Answer<void> log_in(const SaslOptions& options, const std::string& node, const SendToken& send) {
  if (options.tokens) return authenticate_by_token(*options.tokens, node, send);
  if (const auto* mechanism = scram_mechanism_named(options.mechanism)) {
    return log_in_by_scram(ScramClient(mechanism->hash, options.user, options.password,
                                       to_base64(random_bytes(kNonceBytes))),
                           node, send);
  }
  CHECK(options.mechanism == "PLAIN");
  const std::string nothing(1, '\0');
  const auto answered = send(nothing + options.user + nothing + options.password);
  if (!answered) return problem(answered.error());
  return {};
}

}  // namespace millrace::cli
