#include "security/aws/signature.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "security/web/url.h"

namespace millrace::aws {
namespace {

constexpr std::string_view kSigningAlgorithm = "AWS4-HMAC-SHA256";
using Sha256Digest = std::array<std::uint8_t, 32>;

std::string hmac_sha256(std::string_view key, std::string_view text) {
  Sha256Digest digest{};
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), as_bytes(text).data(),
             text.size(), digest.data(), nullptr) != nullptr);
  return std::string(as_text(digest));
}

std::string signed_header_names(const web::Headers& headers) {
  std::string names;
  for (const auto& [name, value] : headers) absl::StrAppend(&names, names.empty() ? "" : ";", name);
  return names;
}

std::string canonical_request_hash(const RequestToSign& request) {
  std::string text = fmt::format("{}\n{}\n{}\n", request.method, request.encoded_path,
                                 web::query_string(request.query));
  for (const auto& [name, value] : request.headers) absl::StrAppend(&text, name, ":", value, "\n");
  absl::StrAppend(&text, "\n", signed_header_names(request.headers), "\n", request.payload_hash);
  return sha256_hex(BytesChain(SharedBytes::copy_of(as_bytes(text))));
}

}  // namespace

std::string sha256_hex(const BytesChain& bytes) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        EVP_MD_CTX_free);
  CHECK(context && EVP_DigestInit_ex(context.get(), EVP_sha256(), nullptr) == 1);
  for (const SharedBytes& piece : bytes.pieces())
    CHECK(EVP_DigestUpdate(context.get(), piece.data(), piece.size()) == 1);
  Sha256Digest digest{};
  CHECK(EVP_DigestFinal_ex(context.get(), digest.data(), nullptr) == 1);
  return absl::BytesToHexString(std::string(as_text(digest)));
}

web::Headers signed_headers(RequestToSign request, const SigningScope& scope,
                            const Credentials& credentials, TimestampMs now) {
  const std::string time =
      absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixMillis(now.value()), absl::UTCTimeZone());
  request.headers["x-amz-date"] = time;
  if (!credentials.session_token.empty())
    request.headers["x-amz-security-token"] = credentials.session_token;
  std::string key = "AWS4" + credentials.secret_access_key;
  std::string scope_text;
  for (const std::string& part :
       {time.substr(0, time.find('T')), scope.region, scope.service, std::string("aws4_request")}) {
    key = hmac_sha256(key, part);
    absl::StrAppend(&scope_text, scope_text.empty() ? "" : "/", part);
  }
  const std::string signature =
      hmac_sha256(key, fmt::format("{}\n{}\n{}\n{}", kSigningAlgorithm, time, scope_text,
                                   canonical_request_hash(request)));
  request.headers.emplace(
      "authorization",
      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kSigningAlgorithm,
                  credentials.access_key_id, scope_text, signed_header_names(request.headers),
                  absl::BytesToHexString(signature)));
  return std::move(request.headers);
}

}  // namespace millrace::aws
