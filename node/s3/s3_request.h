#pragma once

#include "node/s3/s3_location.h"
#include "security/aws/credentials.h"
#include "security/web/url_request.h"
#include "storage/tier/object_store.h"

namespace millrace::node {

/// The most that S3 takes in one PUT.
inline constexpr std::uint64_t kS3ObjectBytesMax = 5'000'000'000;
/// Enough for a page of 1,000 keys of the greatest length, with every byte percent-encoded.
inline constexpr std::size_t kS3ListingBytesMax = 4 << 20;

/// Errors: kInvalidArgument.
Status check_s3_request(const S3Location& location, const storage::ObjectRequest& request);

/// Returns the signed HTTP request. Requires: check_s3_request() has passed.
web::UrlRequest encode_s3_request(const S3Location& location, const storage::ObjectRequest& request,
                                  const aws::Credentials& credentials, TimestampMs now);

/// The range of a GET as HTTP writes it: "0-99". Requires: the request has a position.
std::string byte_range_of(const storage::ObjectRequest& request);
/// The IAM action that the operation needs: "s3:GetObject".
std::string_view iam_action_of(storage::ObjectOperation operation);

}  // namespace millrace::node
