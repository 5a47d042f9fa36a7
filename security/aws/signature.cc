#include "security/aws/signature.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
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

std::string signing_time(TimestampMs now) {
  return absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixMillis(now.value()), absl::UTCTimeZone());
}

std::array<std::string, 4> scope_parts(const SigningScope& scope, const std::string& time) {
  return {time.substr(0, time.find('T')), scope.region, scope.service, "aws4_request"};
}

std::string scope_text(const SigningScope& scope, const std::string& time) {
  return absl::StrJoin(scope_parts(scope, time), "/");
}

std::string signature_of(const RequestToSign& request, const SigningScope& scope,
                         const Credentials& credentials, const std::string& time) {
  std::string key = "AWS4" + credentials.secret_access_key;
  for (const std::string& part : scope_parts(scope, time)) key = hmac_sha256(key, part);
  return absl::BytesToHexString(
      hmac_sha256(key, fmt::format("{}\n{}\n{}\n{}", kSigningAlgorithm, time,
                                   scope_text(scope, time), canonical_request_hash(request))));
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
  const std::string time = signing_time(now);
  request.headers["x-amz-date"] = time;
  if (!credentials.session_token.empty())
    request.headers["x-amz-security-token"] = credentials.session_token;
  request.headers.emplace("authorization",
                          fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}",
                                      kSigningAlgorithm, credentials.access_key_id,
                                      scope_text(scope, time), signed_header_names(request.headers),
                                      signature_of(request, scope, credentials, time)));
  return std::move(request.headers);
}

std::string presigned_query(RequestToSign request, const SigningScope& scope,
                            const Credentials& credentials, TimestampMs now,
                            std::chrono::seconds lifetime) {
  const std::string time = signing_time(now);
  request.query["X-Amz-Algorithm"] = kSigningAlgorithm;
  request.query["X-Amz-Credential"] = credentials.access_key_id + "/" + scope_text(scope, time);
  request.query["X-Amz-Date"] = time;
  request.query["X-Amz-Expires"] = std::to_string(lifetime.count());
  request.query["X-Amz-SignedHeaders"] = signed_header_names(request.headers);
  if (!credentials.session_token.empty())
    request.query["X-Amz-Security-Token"] = credentials.session_token;
  return web::query_string(request.query) +
         "&X-Amz-Signature=" + signature_of(request, scope, credentials, time);
}

}  // namespace millrace::aws
