#include "broker/sasl/scram_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "security/base64.h"
#include "security/scram_message.h"

namespace millrace::broker {
namespace {

bool is_nonce(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(),
                                      [](char c) { return c > ' ' && c < 0x7f && c != ','; });
}

}  // namespace

Result<ScramFirstMessage> parse_scram_first_message(std::string_view token) {
  auto rest = token;
  const auto binding = take_scram_attribute(rest);
  if (binding.starts_with("p="))
    return fail(ErrorCode::kMalformed,
                "the client asks for channel binding, which is not supported");
  if (binding != "n" && binding != "y")
    return fail(ErrorCode::kMalformed, "the client's first message has no valid SCRAM header");
  const auto acts_as = take_scram_attribute(rest);

  ScramFirstMessage message;
  message.header = token.substr(0, token.size() - rest.size());
  message.bare = rest;
  const auto name = take_scram_attribute(rest);
  const auto nonce = take_scram_attribute(rest);
  const auto user = name.starts_with("n=") ? unescape_scram_name(name.substr(2)) : std::nullopt;
  if (!user)
    return fail(ErrorCode::kMalformed, "the client's first message has no valid user name");
  if (!nonce.starts_with("r=") || !is_nonce(nonce.substr(2)))
    return fail(ErrorCode::kMalformed, "the client's first message has no valid nonce");
  const bool is_itself =
      acts_as.starts_with("a=") && unescape_scram_name(acts_as.substr(2)) == user;
  if (!acts_as.empty() && !is_itself)
    return fail(ErrorCode::kMalformed, "the client wants to act as another user");
  message.user = *user;
  message.nonce = nonce.substr(2);
  return message;
}

ScramServer::ScramServer(ScramHash hash, ScramFirstMessage first,
                         controller::ScramCredential credential, std::string_view nonce)
    : hash_(hash),
      first_(std::move(first)),
      credential_(std::move(credential)),
      nonce_(fmt::format("{}{}", first_.nonce, nonce)),
      first_message_(fmt::format("r={},s={},i={}", nonce_, to_base64(credential_.salt),
                                 credential_.iterations)) {}

Result<std::string> ScramServer::finish(std::string_view last) const {
  const auto proof_at = last.rfind(",p=");
  if (proof_at == std::string_view::npos)
    return fail(ErrorCode::kMalformed, "the client's last message has no proof");
  const auto without_proof = last.substr(0, proof_at);
  auto rest = without_proof;
  if (take_scram_attribute(rest) != "c=" + to_base64(first_.header))
    return fail(ErrorCode::kMalformed,
                "the channel binding differs between the client's two messages");
  // librdkafka before 2.6.1 puts its own nonce in front of the server's, which begins with it.
  const auto nonce = take_scram_attribute(rest);
  if (nonce != "r=" + nonce_ && nonce != "r=" + first_.nonce + nonce_) {
    return fail(ErrorCode::kMalformed,
                "the client's last message does not have the nonce of this exchange");
  }
  const auto proof_text = last.substr(proof_at + 3);
  const auto proof = from_base64(proof_text);
  // A message that was altered in any way is refused, even if only its padding differs.
  const bool is_canonical = proof && to_base64(*proof) == proof_text;
  const auto exchange = fmt::format("{},{},{}", first_.bare, first_message_, without_proof);
  if (!is_canonical || !is_valid_proof(*proof, exchange))
    return fail(ErrorCode::kPermission, "wrong password");
  return "v=" + to_base64(scram_hmac(hash_, credential_.server_key, exchange));
}

bool ScramServer::is_valid_proof(std::string_view proof, std::string_view exchange) const {
  const auto signature = scram_hmac(hash_, credential_.stored_key, exchange);
  if (proof.size() != signature.size()) return false;
  const auto client_key = scram_xor(signature, proof);
  return equal_secrets(scram_digest(hash_, client_key), credential_.stored_key);
}

}  // namespace millrace::broker
