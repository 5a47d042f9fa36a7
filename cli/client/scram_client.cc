#include "cli/client/scram_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "cli/client/scram_mechanism.h"
#include "cli/text/encoding.h"

namespace millrace::cli {
namespace {

std::string escaped_user(std::string_view user) {
  std::string escaped;
  for (const char c : user) {
    if (c == '=') {
      escaped += "=3D";
    } else if (c == ',') {
      escaped += "=2C";
    } else {
      escaped += c;
    }
  }
  return escaped;
}

/// Takes "NAME=VALUE," off the text; nothing when it begins in another way.
std::optional<std::string_view> take_attribute(std::string_view& text, char name) {
  if (text.size() < 2 || text[0] != name || text[1] != '=') return std::nullopt;
  const auto value = text.substr(
      2, text.find(',') == std::string_view::npos ? std::string_view::npos : text.find(',') - 2);
  text.remove_prefix(std::min(text.size(), value.size() + 3));
  return value;
}

std::string exclusive_or(std::string a, std::string_view b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

struct ServerFirst {
  std::string nonce;
  std::string salt;
  std::int32_t iterations = 0;
};

Result<ServerFirst> parse_server_first(std::string_view text) {
  ServerFirst first;
  const auto nonce = take_attribute(text, 'r');
  const auto salt = take_attribute(text, 's');
  const auto count = take_attribute(text, 'i');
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
      first_bare_(fmt::format("n={},r={}", escaped_user(user), nonce_)) {}

Result<std::string> ScramClient::final_message(std::string_view server_first) {
  ASSIGN_OR_RETURN(const auto first, parse_server_first(server_first));
  if (!first.nonce.starts_with(nonce_) || first.nonce.size() == nonce_.size())
    return fail(ErrorCode::kMalformed, "it answered another login than this");
  if (first.iterations < kScramIterationsDefault || first.iterations > kScramIterationsAccepted) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("it wants the password hashed {} times; {} to {} are safe",
                            first.iterations, kScramIterationsDefault, kScramIterationsAccepted));
  }
  const auto salted = salted_password(hash_, password_, first.salt, first.iterations);
  const auto client_key = scram_hmac(hash_, salted, "Client Key");
  const auto keys = scram_keys(hash_, salted);
  const auto without_proof = "c=biws,r=" + first.nonce;  // biws: "n,," in base64
  const auto signed_text = fmt::format("{},{},{}", first_bare_, server_first, without_proof);
  server_signature_ = scram_hmac(hash_, keys.server_key, signed_text);
  const auto proof = exclusive_or(client_key, scram_hmac(hash_, keys.stored_key, signed_text));
  return without_proof + ",p=" + base64(proof);
}

Status ScramClient::check_server(std::string_view server_final) const {
  if (const auto error = take_attribute(server_final, 'e'))
    return fail(ErrorCode::kPermission, std::string(*error));
  const auto signature = take_attribute(server_final, 'v');
  const auto bytes = signature ? from_base64(*signature) : std::nullopt;
  if (!bytes) return fail(ErrorCode::kMalformed, "it did not answer in SCRAM");
  if (equal_secrets(*bytes, server_signature_)) return {};
  return fail(ErrorCode::kPermission,
              "it does not know this user's password, so it is not the cluster that it says");
}

}  // namespace millrace::cli
