#include "node/console/http_access.h"

#include <absl/strings/match.h>

#include "node/console/api/json_response.h"

namespace millrace::node {
namespace {

/// Returns what follows the scheme in the Authorization header, if the header has that scheme.
std::optional<std::string> authorization(const HttpRequest& request, const std::string& scheme) {
  const std::string header(request.header("authorization"));
  if (!absl::StartsWithIgnoreCase(header, scheme + " ")) return std::nullopt;
  return header.substr(scheme.size() + 1);
}

bool accepts_password(const HttpRequest& request) {
  return request.client.is_tls || request.client.is_loopback;
}

/// The challenge is not Basic, because a browser would then remember the password and send it by
/// itself.
HttpResponse unauthorized_response(const std::string& message) {
  HttpResponse response = error_response(401, message);
  response.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"millrace\"");
  return response;
}

}  // namespace

bool is_from_other_site(const HttpRequest& request) {
  const std::string_view site = request.header("sec-fetch-site");
  if (!site.empty()) return site != "same-origin" && site != "none";
  const std::string_view origin = request.header("origin");
  return !origin.empty() && !origin.ends_with("://" + std::string(request.header("host")));
}

HttpResponse other_site_response() {
  return error_response(403, "pages of other sites may not use this API");
}

HttpAccess::HttpAccess(Options options, PasswordLogins::Context logins)
    : options_(std::move(options)),
      clock_(logins.clock),
      sessions_(logins.secret),
      logins_(std::move(logins)) {}

bool HttpAccess::needs_login(const controller::MetadataImage& image) const {
  return options_.policy || options_.requires_login || !image.scram_credentials()->empty();
}

void HttpAccess::update_rules(const controller::MetadataImage& image) {
  if (!options_.policy) return;
  if (!rules_) rules_ = std::make_unique<controller::AclRules>(image.acls(), *options_.policy);
  rules_->update(image.acls());
  rules_->set_matches_networks(image.version_level() >= controller::kAclNetworksVersion);
}

std::string HttpAccess::tls_advice() const {
  return options_.has_tls
             ? "use https:// with the same port"
             : "set millrace.http.tls.enable=true on the node, or connect through an SSH tunnel";
}

void HttpAccess::authenticate(const HttpRequest& request, const controller::MetadataImage& image,
                              bool needs_login, HttpServer::Respond respond, OnViewer then) {
  if (!needs_login)
    return std::move(then)({broker::kAnonymous, request.client.host}, std::move(respond));
  if (is_from_other_site(request)) return std::move(respond)(other_site_response());
  update_rules(image);
  if (authorization(request, "Basic")) {
    return check_password(
        request, image, std::move(respond),
        [this, host = request.client.host, then = std::move(then)](
            const broker::AuthenticatedUser& login, HttpServer::Respond later) mutable {
          std::move(then)({"User:" + login.user, host, rules_.get()}, std::move(later));
        });
  }
  if (std::optional<Viewer> viewer = viewer_without_password(request, image))
    return std::move(then)(std::move(*viewer), std::move(respond));
  if (authorization(request, "Bearer"))
    return std::move(respond)(unauthorized_response("the session has ended; log in again"));
  std::move(respond)(unauthorized_response(
      "this path needs a SCRAM user's password (curl -u USER) or a client certificate" +
      (accepts_password(request) ? "" : ", and both need TLS: " + tls_advice())));
}

void HttpAccess::check_password(const HttpRequest& request, const controller::MetadataImage& image,
                                HttpServer::Respond respond, OnUser then) {
  if (!accepts_password(request)) {
    return std::move(respond)(error_response(
        403, "a password is accepted only over TLS or from loopback; " + tls_advice()));
  }
  logins_.check(authorization(request, "Basic").value_or(""), request.client.host,
                *image.scram_credentials(),
                [respond = std::move(respond),
                 then = std::move(then)](Result<broker::AuthenticatedUser> user) mutable {
                  if (user) return std::move(then)(std::move(*user), std::move(respond));
                  HttpResponse response = user.error().code == ErrorCode::kLimitReached
                                              ? error_response(429, user.error().message)
                                              : unauthorized_response(user.error().message);
                  response.closes_connection = true;
                  std::move(respond)(std::move(response));
                });
}

std::optional<Viewer> HttpAccess::viewer_without_password(
    const HttpRequest& request, const controller::MetadataImage& image) const {
  std::optional<std::string> principal = request.client.certificate_principal;
  if (const auto token = authorization(request, "Bearer")) {
    const auto user = accepts_password(request)
                          ? sessions_.find(*token, *image.scram_credentials(), clock_.now())
                          : std::nullopt;
    principal = user ? std::optional("User:" + *user) : std::nullopt;
  }
  if (!principal) return std::nullopt;
  return Viewer{std::move(*principal), request.client.host, rules_.get()};
}

void HttpAccess::handle_session(const HttpRequest& request, const controller::MetadataImage& image,
                                HttpServer::Respond respond) {
  if (is_from_other_site(request)) return std::move(respond)(other_site_response());
  update_rules(image);
  if (request.method == "POST") {
    return check_password(request, image, std::move(respond),
                          [this](broker::AuthenticatedUser login, HttpServer::Respond later) {
                            std::move(later)(json_response(
                                {{"token", sessions_.open(std::move(login), clock_.now())}}));
                          });
  }
  if (request.method == "DELETE") sessions_.close(authorization(request, "Bearer").value_or(""));
  std::move(respond)(describe_session(request, image));
}

HttpResponse HttpAccess::describe_session(const HttpRequest& request,
                                          const controller::MetadataImage& image) const {
  const bool is_login_required = needs_login(image);
  const auto viewer = is_login_required ? viewer_without_password(request, image) : std::nullopt;
  return json_response(
      {{"login_required", is_login_required},
       {"principal", viewer ? Json(viewer->principal) : Json()},
       {"may_describe_cluster", !is_login_required || (viewer && viewer->may_describe_cluster())},
       {"accepts_password", accepts_password(request)},
       {"has_tls", options_.has_tls},
       {"shows_records", options_.shows_records}});
}

}  // namespace millrace::node
