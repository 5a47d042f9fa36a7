#pragma once

#include "security/web/url.h"
#include "security/web/url_request.h"

namespace millrace::web {

/// Blocks until the whole response or file is there. Follows no redirects. Errors: kIo with the
/// cause, without the URL, and those of scheme_of().
Result<UrlResponse> fetch_url(const UrlRequest& request);

/// The same for HTTP and HTTPS only. A response that is too large is returned, with is_too_large.
Result<UrlResponse> fetch_http(const UrlRequest& request);

/// Reads a regular file of up to kDocumentBytesMax. Errors: kIo with the cause, without the path.
Result<std::string> read_document(const std::string& path);

}  // namespace millrace::web
