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

/// The TLS state of one listener, from the last valid contents of its files. A connection keeps the
/// state that it began with.
///
/// Shared by the listener, which calls current(), and TlsRefresh, which calls reload().
class ListenerTls {
 public:
  /// `advertised_host` is what clients connect to: a certificate that lacks it gives a warning, and
  /// does not replace one that has it.
  /// Errors: those of make_tls_server.
  static Result<std::shared_ptr<ListenerTls>> open(TlsOptions options, std::string advertised_host);

  /// Any thread.
  [[nodiscard]] std::shared_ptr<const TlsServer> current() const;
  [[nodiscard]] CertificateExpiry expiry() const;

  /// Loads the files if they have changed and are valid; otherwise keeps the current state, and
  /// logs an error once. A certificate that is not valid yet is loaded when it becomes valid, or
  /// when the current one has expired. One thread at a time.
  void reload(TimestampMs now);

 private:
  ListenerTls(TlsOptions options, std::string advertised_host)
      : options_(std::move(options)), advertised_host_(std::move(advertised_host)) {}
  [[nodiscard]] bool has_host(const TlsServer& server) const;
  void take(std::shared_ptr<const TlsServer> server);
  void report_file_error(const Error& error);

  const TlsOptions options_;
  const std::string advertised_host_;
  TlsBytes seen_;                        // read by the last reload, valid or not
  std::optional<TimestampMs> retry_at_;  // set while the certificate in seen_ is not valid yet
  mutable Mutex mutex_;
  std::string file_error_ ABSL_GUARDED_BY(mutex_);  // of the last reload
  std::shared_ptr<const TlsServer> current_ ABSL_GUARDED_BY(mutex_);
};

/// Reloads the files of all listeners every second, on a thread of its own: a file may be on a disk
/// that hangs.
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
  void schedule_reload();

  const std::vector<std::shared_ptr<ListenerTls>> listeners_;
  Loop loop_{"client-tls"};
  std::unique_ptr<Timer> timer_;
};

}  // namespace millrace::node
