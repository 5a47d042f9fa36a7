#pragma once

#include "security/aws/credentials.h"
#include "security/web/url_request.h"

namespace millrace::aws {

/// The parts of an HTTP request that Signature Version 4 covers.
struct RequestToSign {
  std::string method;
  std::string encoded_path;
  std::map<std::string, std::string> query;
  web::Headers headers;      // with "host"; no value has spaces
  std::string payload_hash;  // sha256_hex() of the body
};

struct SigningScope {
  std::string region;
  std::string service;
};

std::string sha256_hex(const BytesChain& bytes);

/// Returns the request's headers together with the date, the session token and the signature.
web::Headers signed_headers(RequestToSign request, const SigningScope& scope,
                            const Credentials& credentials, TimestampMs now);

/// Returns the query string of a presigned URL, which is valid for `lifetime`.
std::string presigned_query(RequestToSign request, const SigningScope& scope,
                            const Credentials& credentials, TimestampMs now,
                            std::chrono::seconds lifetime);

}  // namespace millrace::aws
