#include "node/s3/s3_location.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/utf8.h"
#include "security/aws/service.h"
#include "security/web/url.h"

namespace millrace::node {
namespace {

constexpr std::size_t kS3KeyBytesMax = 1024;
constexpr std::string_view kS3Scheme = "s3://";

bool is_host_name_part(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  };
  return name.size() <= 63 && std::ranges::all_of(name, is_allowed);
}

Status set_endpoint(S3Location& location, const std::string& endpoint) {
  location.host = aws::service_host("s3", location.region);
  if (endpoint.empty()) return {};
  const auto url = web::parse_url(endpoint);
  // The message omits the endpoint, which may have a password.
  if (!url || url->scheme == web::UrlScheme::kFile || url->path != "/" ||
      endpoint.find_first_of("@?#") != std::string::npos)
    return fail(ErrorCode::kInvalidConfig,
                "the S3 endpoint has to be https://HOST[:PORT] or http://HOST[:PORT], without a "
                "bucket or a user");
  location.has_tls = url->scheme == web::UrlScheme::kHttps;
  location.host = url->port.empty() ? url->host : url->host + ":" + url->port;
  return {};
}

Status set_addressing(S3Location& location, bool has_endpoint) {
  const std::string& addressing = location.options.addressing;
  // AWS's certificate does not cover the host name of a bucket with a dot.
  const bool is_virtual = addressing == "auto"
                              ? !has_endpoint && location.bucket.find('.') == std::string::npos
                              : addressing == "virtual";
  if (!is_virtual) {
    location.bucket_path = "/" + location.bucket;
    return {};
  }
  if (location.host.starts_with('[') ||
      location.host.find_first_not_of("0123456789.:") == std::string::npos)
    return fail(ErrorCode::kInvalidConfig,
                "virtual-host addressing needs an S3 endpoint with a host name, not an address");
  if (location.host.starts_with(location.bucket + ".") && has_endpoint &&
      location.host.find(".s3") == location.bucket.size())
    return fail(
        ErrorCode::kInvalidConfig,
        "virtual-host addressing adds the bucket to the host name; remove it from the S3 endpoint");
  location.host = location.bucket + "." + location.host;
  return {};
}

Status check_encryption(const S3Options& options) {
  if (!options.kms_key_id.empty() && !options.encryption.starts_with("aws:kms"))
    return fail(ErrorCode::kInvalidConfig, "a KMS key needs millrace.s3.encryption=aws:kms");
  if (!std::ranges::all_of(options.kms_key_id, absl::ascii_isgraph))
    return fail(ErrorCode::kInvalidConfig,
                "the KMS key is named by its id, alias or ARN, without spaces");
  return {};
}

}  // namespace

Result<S3Location> S3Location::parse(const std::string& url, const std::string& region,
                                     const std::string& endpoint, const S3Options& options) {
  const auto invalid_url = [&](std::string_view why) {
    // People write s3://KEY:SECRET@BUCKET.
    const std::size_t at = url.rfind('@');
    const std::string shown = at == std::string::npos ? url : "..." + url.substr(at);
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("the S3 URL '{}' is invalid: {}", shown, why));
  };
  if (!url.starts_with(kS3Scheme)) return invalid_url("write s3://BUCKET or s3://BUCKET/PREFIX");
  std::string path = url.substr(kS3Scheme.size());
  if (!path.ends_with('/')) path += '/';
  const std::size_t slash = path.find('/');
  S3Location location{path.substr(0, slash), path.substr(slash + 1), region};
  if (location.bucket.size() < 3 || !is_host_name_part(location.bucket))
    return invalid_url("a bucket's name has 3 to 63 lower-case letters, digits, hyphens and dots");
  if (const Status prefix = location.check_name(""); !prefix)
    return invalid_url(prefix.error().message);
  if (region.empty() && !endpoint.empty()) location.region = "us-east-1";
  if (location.region.empty() || !is_host_name_part(location.region))
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("the S3 region is '{}'; name the bucket's region, such as eu-west-1", region));
  location.options = options;
  RETURN_IF_ERROR(check_encryption(options));
  RETURN_IF_ERROR(set_endpoint(location, endpoint));
  RETURN_IF_ERROR(set_addressing(location, !endpoint.empty()));
  return location;
}

Status S3Location::check_name(const std::string& name) const {
  const std::string key = prefix + name;
  if (key.size() > kS3KeyBytesMax || !is_utf8(key) || std::ranges::any_of(key, absl::ascii_iscntrl))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("a key has at most {} bytes of printable UTF-8", kS3KeyBytesMax));
  std::string path = "/" + key;
  if (!path.ends_with('/')) path += '/';
  for (const char* part : {"//", "/./", "/../"}) {
    if (path.find(part) != std::string::npos)
      return fail(ErrorCode::kInvalidArgument, "no part of a key may be empty, '.' or '..'");
  }
  return {};
}

}  // namespace millrace::node
