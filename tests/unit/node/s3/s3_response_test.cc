#include "node/s3/s3_response.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

S3Outcome decoded_listing(const std::string& body) {
  return decode_s3_response(
      {"logs", "p/", "eu-west-1"},
      {.operation = storage::ObjectOperation::kList, .name = "", .page_token = "old"},
      web::UrlResponse{200, body});
}

const std::string kListing =
    "<ListBucketResult><IsTruncated>true</IsTruncated>"
    "<NextContinuationToken>new</NextContinuationToken>"
    "<Contents><Key>p/</Key><Size>0</Size></Contents>"
    "<Contents><Key>p/a+b&amp;</Key><Size>7</Size><StorageClass>GLACIER</StorageClass></Contents></"
    "ListBucketResult>";

}  // namespace

TEST_CASE("s3 response: a server that ignores encoding-type lists plain keys") {
  const storage::ObjectResponse page = decoded_listing(kListing).value();
  REQUIRE(page.next_page_token == "new");
  REQUIRE(page.objects.size() == 1);
  REQUIRE(page.objects[0].name == "a+b&");
  REQUIRE(page.objects[0].bytes == 7);
  REQUIRE(page.objects[0].is_archived);
}

TEST_CASE("s3 response: no beginning of a listing passes for the whole") {
  for (std::size_t size = 0; size < kListing.size(); ++size) {
    CAPTURE(size);
    REQUIRE_FALSE(decoded_listing(kListing.substr(0, size)).has_value());
  }
}

TEST_CASE("s3 response: a listing that cannot continue, or has a wrong entry, is retried") {
  const auto [from, to] = GENERATE(table<std::string, std::string>(
      {{"new", ""}, {"new", "old"}, {"true", ""}, {"p/a", "q/a"}, {"7", "-7"}}));
  const S3Outcome outcome =
      decoded_listing(std::string(kListing).replace(kListing.find(from), from.size(), to));
  REQUIRE_FALSE(outcome.has_value());
  REQUIRE(outcome.error().retry == S3Retry::kAfterBackoff);
}

}  // namespace millrace::node
