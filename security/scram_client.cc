#include "security/scram_client.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

#include "security/base64.h"
#include "security/scram_message.h"

namespace millrace {
namespace {

struct ServerFirst {
  std::string nonce;
  std::string salt;
  std::int32_t iterations = 0;
};

Result<ServerFirst> parse_server_first(std::string_view text) {
  ServerFirst first;
  const auto nonce = take_scram_value(text, 'r');
  const auto salt = take_scram_value(text, 's');
  const auto count = take_scram_value(text, 'i');
  const auto salt_bytes = salt ? from_base64(*salt) : std::nullopt;
  if (!nonce || !count || !salt_bytes || salt_bytes->empty())
    return fail(ErrorCode::kMalformed, "it did not answer in SCRAM");
  const auto [end, error] =
      std::from_chars(count->data(), count->data() + count->size(), first.iterations);
  if (error != std::errc() || end != count->data() + count->size())
    return fail(ErrorCode::kMalformed, "it did not answer in SCRAM");
  first.nonce = std::string(*nonce);
  first.salt = *salt_bytes;
  return first;
}

}  // namespace

ScramClient::ScramClient(ScramHash hash, std::string_view user, std::string password,
                         std::string nonce)
    : hash_(hash),
      password_(std::move(password)),
      nonce_(std::move(nonce)),
      first_bare_(fmt::format("n={},r={}", escape_scram_name(user), nonce_)) {}

Result<std::string> ScramClient::final_message(std::string_view server_first) {
  ASSIGN_OR_RETURN(const auto first, parse_server_first(server_first));
  if (!first.nonce.starts_with(nonce_) || first.nonce.size() == nonce_.size())
    return fail(ErrorCode::kMalformed,
                "its SCRAM response belongs to another authentication exchange");
  if (first.iterations < kScramIterationsRequired || first.iterations > kScramIterationsAccepted) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("it wants the password hashed {} times; {} to {} are safe",
                            first.iterations, kScramIterationsRequired, kScramIterationsAccepted));
  }
  const auto salted = salted_password(hash_, password_, first.salt, first.iterations);
  const auto client_key = scram_hmac(hash_, salted, "Client Key");
  const auto keys = scram_keys(hash_, salted);
  const auto without_proof = "c=biws,r=" + first.nonce;  // biws: "n,," in base64
  const auto signed_text = fmt::format("{},{},{}", first_bare_, server_first, without_proof);
  server_signature_ = scram_hmac(hash_, keys.server_key, signed_text);
  const auto proof = scram_xor(client_key, scram_hmac(hash_, keys.stored_key, signed_text));
  return without_proof + ",p=" + to_base64(proof);
}

Status ScramClient::check_server(std::string_view server_final) const {
  if (const auto error = take_scram_value(server_final, 'e'))
    return fail(ErrorCode::kPermission, std::string(*error));
  const auto signature = take_scram_value(server_final, 'v');
  const auto bytes = signature ? from_base64(*signature) : std::nullopt;
  if (!bytes) return fail(ErrorCode::kMalformed, "it did not answer in SCRAM");
  if (equal_secrets(*bytes, server_signature_)) return {};
  return fail(
      ErrorCode::kPermission,
      "it does not know this user's password, so it is not the cluster that it claims to be");
}

}  // namespace millrace
