#include "node/s3/s3_request.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <array>

#include "base/crc32c.h"
#include "security/aws/signature.h"
#include "security/base64.h"
#include "security/web/url.h"

namespace millrace::node {
namespace {

constexpr std::size_t kS3ErrorBytesMax = 64 << 10;

std::string checksum_header(const BytesChain& body) {
  std::uint32_t checksum = 0;
  for (const SharedBytes& piece : body.pieces()) checksum = crc32c(piece.view(), checksum);
  std::array<std::uint8_t, sizeof(checksum)> bytes{};
  store_be(bytes.data(), checksum);
  return to_base64(as_text(bytes));
}

aws::RequestToSign unsigned_request(const S3Location& location,
                                    const storage::ObjectRequest& request) {
  const std::string key = location.prefix + request.name;
  // With TLS, the signed CRC-32C is enough, and far cheaper than SHA-256.
  const std::string hash = location.has_tls && !request.body.empty()
                               ? "UNSIGNED-PAYLOAD"
                               : aws::sha256_hex(request.body);
  aws::RequestToSign http{
      "GET",
      location.bucket_path + "/" + absl::StrReplaceAll(web::form_encoded(key), {{"%2F", "/"}}),
      {},
      {{"host", location.host}, {"x-amz-content-sha256", hash}},
      hash};
  switch (request.operation) {
    case storage::ObjectOperation::kPut:
      http.method = "PUT";
      http.headers["x-amz-checksum-crc32c"] = checksum_header(request.body);
      if (!location.options.encryption.empty())
        http.headers["x-amz-server-side-encryption"] = location.options.encryption;
      if (!location.options.kms_key_id.empty())
        http.headers["x-amz-server-side-encryption-aws-kms-key-id"] = location.options.kms_key_id;
      break;
    case storage::ObjectOperation::kGet:
      if (request.position) http.headers["range"] = "bytes=" + byte_range_of(request);
      break;
    case storage::ObjectOperation::kDelete:
      http.method = "DELETE";
      break;
    case storage::ObjectOperation::kList:
      http.encoded_path = location.bucket_path.empty() ? "/" : location.bucket_path;
      http.query = {
          {"list-type", "2"}, {"encoding-type", "url"}, {"max-keys", "1000"}, {"prefix", key}};
      if (!request.page_token.empty()) http.query["continuation-token"] = request.page_token;
      break;
  }
  return http;
}

}  // namespace

Status check_s3_request(const S3Location& location, const storage::ObjectRequest& request) {
  // Without a name, a PUT could create the bucket, and a DELETE remove it.
  if (request.name.empty() && request.operation != storage::ObjectOperation::kList)
    return fail(ErrorCode::kInvalidArgument, "the object has no name");
  if (request.position && request.bytes == 0)
    return fail(ErrorCode::kInvalidArgument, "the range is empty");
  if (std::max<std::uint64_t>({request.body.size(), request.bytes, request.position.value_or(0)}) >
      kS3ObjectBytesMax)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("an object has at most {} bytes", kS3ObjectBytesMax));
  return location.check_name(request.name);
}

web::UrlRequest encode_s3_request(const S3Location& location, const storage::ObjectRequest& request,
                                  const aws::Credentials& credentials, TimestampMs now) {
  const aws::RequestToSign http = unsigned_request(location, request);
  const bool is_list = request.operation == storage::ObjectOperation::kList;
  return {.url = fmt::format("{}://{}{}{}{}", location.has_tls ? "https" : "http", location.host,
                             http.encoded_path, is_list ? "?" : "", web::query_string(http.query)),
          .method = http.method,
          .headers = aws::signed_headers(http, {location.region, "s3"}, credentials, now),
          .body = request.body,
          .response_bytes_max =
              is_list ? kS3ListingBytesMax : std::max(request.bytes, kS3ErrorBytesMax)};
}

std::string byte_range_of(const storage::ObjectRequest& request) {
  return fmt::format("{}-{}", *request.position, *request.position + request.bytes - 1);
}

std::string_view iam_action_of(storage::ObjectOperation operation) {
  if (operation == storage::ObjectOperation::kPut) return "s3:PutObject";
  if (operation == storage::ObjectOperation::kGet) return "s3:GetObject";
  return operation == storage::ObjectOperation::kDelete ? "s3:DeleteObject" : "s3:ListBucket";
}

}  // namespace millrace::node
