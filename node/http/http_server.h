#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>

#include "node/http/http_request.h"
#include "node/http/http_response.h"
#include "node/loops/loop.h"
#include "node/net/endpoint.h"

namespace millrace::node {

class ListenerTls;

/// A small HTTP/1.1 server for the console, metrics and health: no request bodies, few connections,
/// short time limits. With TLS, the port still serves plain HTTP, so that probes and Prometheus
/// need no change, unless client certificates are required.
///
/// Owner: the assembly; lives on `loop`. Create and destroy while the loop does not run.
class HttpServer {
 public:
  /// At this limit, a new connection replaces the one that has waited longest for a request.
  static constexpr std::size_t kConnectionsMax = 64;
  /// A proxy for single sign-on adds large cookies and tokens. Beast throws at a field of 64 KiB.
  static constexpr std::size_t kHeaderBytesMax = 60 << 10;

  using Respond = absl::AnyInvocable<void(HttpResponse) &&>;
  /// `respond` must be called once, on the loop; destroying it
  /// uncalled closes the connection.
  using Handler = absl::AnyInvocable<void(const HttpRequest& request, Respond respond)>;

  HttpServer(Loop& loop, ListeningSocket socket, Handler handler,
             std::shared_ptr<ListenerTls> tls = nullptr);
  ~HttpServer();

  /// Any thread.
  void start();
  /// Any thread: stops accepting. Open connections end by themselves.
  void stop();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
  Loop& loop_;
};

}  // namespace millrace::node
