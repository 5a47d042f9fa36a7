#pragma once

#include <memory>
#include <string>

#include "node/loops/loop.h"
#include "node/loops/mutex.h"
#include "node/peer/identity.h"
#include "node/peer/peer_counters.h"
#include "node/peer/tls_files.h"

namespace millrace::node {

/// The files of a node's certificate as gRPC gets to see them: copies in memory of the last ones
/// that were in order. gRPC would take whatever it finds, half of a renewal or that of another
/// node, and every connection after it would fail.
///
/// Owner: Peers. Looks at the files every kCertificateRefresh, on a thread of its own.
class TlsCopies {
 public:
  /// Errors: those of read_tls_files; kInvalidConfig where /proc is not mounted.
  static Result<std::unique_ptr<TlsCopies>> open(const PeerTls& files, const CertifiedName& self);
  ~TlsCopies();
  TlsCopies(const TlsCopies&) = delete;
  TlsCopies& operator=(const TlsCopies&) = delete;

  /// Where they are, as long as this lives: what is there changes.
  [[nodiscard]] PeerTls paths() const;
  /// Any thread.
  [[nodiscard]] CertificateSample sample() const {
    const MutexLock lock(mutex_);
    return sample_;
  }

 private:
  struct Memory;
  struct Timer;
  TlsCopies(PeerTls files, const CertifiedName& self);
  Status take(TlsTexts texts);
  void judge(const std::string& file_error);
  void look();
  void look_later();

  const PeerTls files_;
  const CertifiedName self_;
  std::unique_ptr<Memory> memory_;
  TlsTexts in_use_;
  std::string last_file_error_;
  mutable Mutex mutex_;
  CertificateSample sample_ ABSL_GUARDED_BY(mutex_);
  Loop loop_{"tls-files"};
  std::unique_ptr<Timer> timer_;
};

}  // namespace millrace::node
