#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/loops/loop.h"
#include "node/loops/mutex.h"
#include "node/tls/certificate_expiry.h"
#include "node/tls/tls_server.h"

namespace millrace::node {

/// TLS of one listener: what its files held when they were last in order. Connections keep what
/// they began with.
///
/// Shared by the listener, which asks for current(), and TlsRefresh, which calls look().
class ListenerTls {
 public:
  /// `advertised_host` is what clients connect to: a certificate that lacks it gives a warning, and
  /// does not replace one that has it.
  /// Errors: those of make_tls_server.
  static Result<std::shared_ptr<ListenerTls>> open(TlsOptions options, std::string advertised_host);

  /// Any thread.
  [[nodiscard]] std::shared_ptr<const TlsServer> current() const;
  [[nodiscard]] CertificateExpiry expiry() const;

  /// Takes what is in the files if it is new and in order; else what there was stays, with one line
  /// in the log. A certificate that is not valid yet is taken when its date has come, or when the
  /// current one has expired. One thread at a time.
  void look(TimestampMs now);

 private:
  ListenerTls(TlsOptions options, std::string advertised_host)
      : options_(std::move(options)), advertised_host_(std::move(advertised_host)) {}
  [[nodiscard]] bool has_host(const TlsServer& server) const;
  void take(std::shared_ptr<const TlsServer> server);
  void complain(const Error& error);

  const TlsOptions options_;
  const std::string advertised_host_;
  TlsBytes seen_;                        // by the last look, good or bad
  std::optional<TimestampMs> retry_at_;  // set while the certificate in seen_ is not valid yet
  mutable Mutex mutex_;
  std::string complaint_ ABSL_GUARDED_BY(mutex_);  // of the last look
  std::shared_ptr<const TlsServer> current_ ABSL_GUARDED_BY(mutex_);
};

/// Looks at the files of all listeners every second, on a thread of its own: a file may lie on a
/// disk that hangs.
///
/// Owner: the assembly.
class TlsRefresh {
 public:
  explicit TlsRefresh(std::vector<std::shared_ptr<ListenerTls>> listeners);
  ~TlsRefresh();
  TlsRefresh(const TlsRefresh&) = delete;
  TlsRefresh& operator=(const TlsRefresh&) = delete;

 private:
  struct Timer;
  void look_later();

  const std::vector<std::shared_ptr<ListenerTls>> listeners_;
  Loop loop_{"client-tls"};
  std::unique_ptr<Timer> timer_;
};

}  // namespace millrace::node
