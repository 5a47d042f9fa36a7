#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>

#include "controller/metadata/image.h"
#include "node/console/login_sessions.h"
#include "node/console/password_logins.h"
#include "node/console/viewer.h"
#include "node/http/http_server.h"

namespace millrace::node {

/// A browser presents its client certificate also when another site makes it send a request.
bool is_from_other_site(const HttpRequest& request);
HttpResponse other_site_response();

/// Decides who the client of an HTTP request is: the user of a password or a session token in the
/// Authorization header, or else the principal of a client certificate. A browser never sends that
/// header by itself, so other sites cannot use a login. Owned by the Console, on the HTTP loop.
class HttpAccess {
 public:
  struct Options {
    std::optional<controller::AccessPolicy> policy;  // not set without an authorizer
    bool requires_login = false;                     // also without users and an authorizer
    bool has_tls = false;                            // the HTTP port has
    bool shows_records = false;
  };
  using OnViewer = absl::AnyInvocable<void(Viewer, HttpServer::Respond) &&>;

  HttpAccess(Options options, PasswordLogins::Context logins);

  /// Whether the console and its API need a login.
  [[nodiscard]] bool needs_login(const controller::MetadataImage& image) const;
  /// Calls `then`, or responds with an error. Without `needs_login`, everybody sees everything.
  void authenticate(const HttpRequest& request, const controller::MetadataImage& image,
                    bool needs_login, HttpServer::Respond respond, OnViewer then);
  /// Serves /api/v1/session: GET describes the session, POST logs in, and DELETE logs out.
  void handle_session(const HttpRequest& request, const controller::MetadataImage& image,
                      HttpServer::Respond respond);

  [[nodiscard]] const broker::AuthenticationCounters& counters() const {
    return logins_.counters();
  }

 private:
  using OnUser = absl::AnyInvocable<void(broker::AuthenticatedUser, HttpServer::Respond) &&>;

  void update_rules(const controller::MetadataImage& image);
  void check_password(const HttpRequest& request, const controller::MetadataImage& image,
                      HttpServer::Respond respond, OnUser then);
  [[nodiscard]] std::optional<Viewer> viewer_without_password(
      const HttpRequest& request, const controller::MetadataImage& image) const;
  [[nodiscard]] HttpResponse describe_session(const HttpRequest& request,
                                              const controller::MetadataImage& image) const;
  [[nodiscard]] std::string tls_advice() const;

  const Options options_;
  const Clock& clock_;
  LoginSessions sessions_;
  PasswordLogins logins_;
  std::unique_ptr<controller::AclRules> rules_;  // null without an authorizer
};

}  // namespace millrace::node
