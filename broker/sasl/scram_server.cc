#include "broker/sasl/scram_server.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace millrace::broker {
namespace {

std::string to_base64(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

/// Only as to_base64() writes it.
std::optional<std::string> from_base64(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
  if (to_base64(bytes) != text) return std::nullopt;
  return bytes;
}

/// Cuts `text` off at its next comma; what was in front of it.
std::string_view take_attribute(std::string_view& text) {
  const auto comma = std::min(text.find(','), text.size());
  const auto attribute = text.substr(0, comma);
  text.remove_prefix(std::min(comma + 1, text.size()));
  return attribute;
}

/// A name without its escapes; nothing when it has others than =2C and =3D, or is empty.
std::optional<std::string> unescape_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_comma = text.starts_with("=2C");
    if (!is_comma && !text.starts_with("=3D") && text.front() == '=') return std::nullopt;
    const bool is_escape = text.front() == '=';
    name += !is_escape ? text.front() : is_comma ? ',' : '=';
    text.remove_prefix(is_escape ? 3 : 1);
  }
  if (name.empty() || name.find('\0') != std::string::npos) return std::nullopt;
  return name;
}

bool is_nonce(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(),
                                      [](char c) { return c > ' ' && c < 0x7f && c != ','; });
}

}  // namespace

Result<ScramFirstMessage> parse_scram_first_message(std::string_view token) {
  auto rest = token;
  const auto binding = take_attribute(rest);
  if (binding.starts_with("p="))
    return fail(ErrorCode::kMalformed, "the client asks for channel binding, which is not there");
  if (binding != "n" && binding != "y")
    return fail(ErrorCode::kMalformed, "the client's first message does not begin as one of SCRAM");
  const auto acts_as = take_attribute(rest);

  ScramFirstMessage message;
  message.header = token.substr(0, token.size() - rest.size());
  message.bare = rest;
  const auto name = take_attribute(rest);
  const auto nonce = take_attribute(rest);
  const auto user = name.starts_with("n=") ? unescape_name(name.substr(2)) : std::nullopt;
  if (!user)
    return fail(ErrorCode::kMalformed, "the client's first message has no valid user name");
  if (!nonce.starts_with("r=") || !is_nonce(nonce.substr(2)))
    return fail(ErrorCode::kMalformed, "the client's first message has no valid nonce");
  const bool is_itself = acts_as.starts_with("a=") && unescape_name(acts_as.substr(2)) == user;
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
  if (take_attribute(rest) != "c=" + to_base64(first_.header))
    return fail(ErrorCode::kMalformed, "the client's two messages differ in what they ask for");
  // librdkafka before 2.6.1 puts its own nonce in front of the server's, which begins with it.
  const auto nonce = take_attribute(rest);
  if (nonce != "r=" + nonce_ && nonce != "r=" + first_.nonce + nonce_) {
    return fail(ErrorCode::kMalformed,
                "the client's last message does not have the nonce of this exchange");
  }
  const auto proof = from_base64(last.substr(proof_at + 3));
  const auto exchange = fmt::format("{},{},{}", first_.bare, first_message_, without_proof);
  if (!proof || !is_proof(*proof, exchange)) return fail(ErrorCode::kPermission, "wrong password");
  return "v=" + to_base64(scram_hmac(hash_, credential_.server_key, exchange));
}

bool ScramServer::is_proof(std::string_view proof, std::string_view exchange) const {
  auto client_key = scram_hmac(hash_, credential_.stored_key, exchange);
  if (proof.size() != client_key.size()) return false;
  for (std::size_t i = 0; i < proof.size(); ++i)
    client_key[i] = static_cast<char>(client_key[i] ^ proof[i]);
  return equal_secrets(scram_digest(hash_, client_key), credential_.stored_key);
}

}  // namespace millrace::broker
