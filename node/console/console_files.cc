#include "node/console/console_files.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "node/console/web_files.h"

namespace millrace::node {
namespace {

/// Even if a name were ever taken for markup, it could neither run a script nor send data away.
constexpr const char* kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for "
    "'script'";

const char* content_type_of(std::string_view name) {
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  return name.ends_with(".svg") ? "image/svg+xml" : "text/html; charset=utf-8";
}

/// A browser asks with the ETag whether its copy is current, so an upgrade takes effect at once.
HttpServer::Handler file_handler(std::string_view name, std::string_view text) {
  return [name, text, etag = fmt::format("\"{:08x}\"", crc32c(as_bytes(text)))](
             const HttpRequest& request, HttpServer::Respond respond) {
    const bool is_cached = request.header("if-none-match") == etag;
    std::move(respond)({.status = is_cached ? 304 : 200,
                        .content_type = content_type_of(name),
                        .body = std::string(is_cached ? "" : text),
                        .headers = {{"Cache-Control", "no-cache"},
                                    {"ETag", etag},
                                    {"Vary", "Accept"},
                                    {"Content-Security-Policy", kContentSecurityPolicy},
                                    {"Referrer-Policy", "no-referrer"},
                                    {"X-Content-Type-Options", "nosniff"}},
                        .yields_connection = true});
  };
}

}  // namespace

void add_console_files(HttpRouter& router) {
  for (const auto& [name, text] : web_files()) {
    if (name == "index.html") {
      router.set_home_page(file_handler(name, text));
    } else {
      router.add_unlisted(fmt::format("/console/{}", name), file_handler(name, text));
    }
  }
}

}  // namespace millrace::node
