#pragma once

#include "node/http/http_request.h"
#include "node/http/http_response.h"

namespace millrace::node {

/// Whether the request's Accept-Encoding header allows gzip.
bool accepts_gzip(const HttpRequest& request);

/// Compresses the body, and sets Content-Encoding.
void gzip_response(HttpResponse& response);

}  // namespace millrace::node
