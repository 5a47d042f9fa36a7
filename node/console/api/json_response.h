#pragma once

#include <string>

#include "node/console/api/list_page.h"
#include "node/http/http_response.h"

namespace millrace::node {

/// Returns a response that browsers neither cache nor give to other sites. Bytes of a name that are
/// not UTF-8 become U+FFFD.
HttpResponse json_response(const Json& body, int status = 200);
/// The body is {"error": message}.
HttpResponse error_response(int status, const std::string& message);

}  // namespace millrace::node
