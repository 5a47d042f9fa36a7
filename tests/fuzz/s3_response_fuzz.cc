// Fuzzes the responses of S3. A result stays within what was requested, and an error is one
// printable line.

#include <algorithm>
#include <array>

#include "node/s3/s3_response.h"

using namespace millrace;

namespace {

/// An input byte below the number of fragments stands for one of them.
std::string body_from(ByteView input) {
  constexpr std::array kFragments{"<ListBucketResult><IsTruncated>false</IsTruncated>",
                                  "</ListBucketResult>",
                                  "<EncodingType>url</EncodingType>",
                                  "<Contents><Key>p/a",
                                  "<Contents><Key>",
                                  "</Key><Size>1</Size></Contents>",
                                  "<Error><Code>",
                                  "NoSuchKey",
                                  "</Code><Region>",
                                  "</Region></Error>"};
  std::string body;
  for (const std::uint8_t byte : input)
    body += byte < kFragments.size() ? kFragments[byte] : std::string(1, static_cast<char>(byte));
  return body;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 4) return 0;
  constexpr std::array kStatuses{200, 204, 206, 301, 400, 403, 404, 503};
  storage::ObjectRequest request{static_cast<storage::ObjectOperation>(data[0] % 4), "a"};
  request.bytes = 1U + data[1];
  if (data[2] % 3 != 2) request.position = data[2] % 3;
  std::string body = body_from({data + 4, size - 4});
  // Few random inputs would be a listing by themselves.
  if (data[0] >= 128)
    body = body_from(std::array<std::uint8_t, 3>{0, 2, 3}) + body +
           body_from(std::array<std::uint8_t, 2>{5, 1});
  const auto outcome = node::decode_s3_response(
      {"logs", "p/", "eu-west-1"}, request,
      web::UrlResponse{
          kStatuses[data[3] % kStatuses.size()],
          body,
          {{"content-range", "bytes 1-9/10"}, {"etag", "x"}, {"transfer-encoding", "chunked"}}});
  if (!outcome) {
    CHECK(std::ranges::all_of(outcome.error().error.message,
                              [](char c) { return c >= ' ' && c <= '~'; }));
    return 0;
  }
  CHECK(outcome->body.size() <= request.bytes);
  if (request.operation == storage::ObjectOperation::kGet && request.position)
    CHECK(outcome->body.size() == request.bytes);
  for (const auto& object : outcome->objects) CHECK(object.name.starts_with(request.name));
  return 0;
}
