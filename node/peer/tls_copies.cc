#include "node/peer/tls_copies.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <cstring>

#include "node/log/log.h"
#include "node/loops/system_clock.h"
#include "node/peer/certificate_state.h"
#include "node/peer/constants.h"

namespace millrace::node {
namespace {

/// A file in memory that has a path as long as this lives.
class MemoryFile {
 public:
  MemoryFile() = default;
  ~MemoryFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  /// Takes the place of what was there, as a whole: whoever opens the path finds one or the other.
  Status put(std::string_view text) {
    const int fresh = ::memfd_create("millrace-tls", MFD_CLOEXEC);
    const bool written =
        fresh >= 0 && ::write(fresh, text.data(), text.size()) == static_cast<ssize_t>(text.size());
    if (written && descriptor_ < 0) {
      descriptor_ = fresh;
      return {};
    }
    const bool replaced = written && ::dup3(fresh, descriptor_, O_CLOEXEC) >= 0;
    const int error = errno;
    if (fresh >= 0) ::close(fresh);
    if (replaced) return {};
    return fail(ErrorCode::kIo,
                fmt::format("no memory for a copy of the certificate: {}", std::strerror(error)));
  }

  [[nodiscard]] std::string path() const { return fmt::format("/proc/self/fd/{}", descriptor_); }

 private:
  int descriptor_ = -1;
};

}  // namespace

/// Certificate and key are one file, so that nobody reads the one without the other.
struct TlsCopies::Memory {
  MemoryFile identity;
  MemoryFile ca;
};

struct TlsCopies::Timer {
  explicit Timer(boost::asio::io_context& context) : timer(context) {}
  boost::asio::steady_timer timer;
};

TlsCopies::TlsCopies(PeerTls files, const CertifiedName& self)
    : files_(std::move(files)),
      self_(self),
      memory_(std::make_unique<Memory>()),
      timer_(std::make_unique<Timer>(loop_.context())) {}

TlsCopies::~TlsCopies() {
  loop_.stop();
}

Result<std::unique_ptr<TlsCopies>> TlsCopies::open(const PeerTls& files,
                                                   const CertifiedName& self) {
  ASSIGN_OR_RETURN(auto texts, read_tls_files(files, self, SystemClock().wall_now()));
  std::unique_ptr<TlsCopies> copies(new TlsCopies(files, self));
  RETURN_IF_ERROR(copies->take(std::move(texts)));
  copies->judge("");
  if (::access(copies->memory_->identity.path().c_str(), R_OK) != 0) {
    return fail(ErrorCode::kInvalidConfig, "TLS between nodes needs /proc; mount it");
  }
  copies->look_later();
  copies->loop_.start();
  return copies;
}

PeerTls TlsCopies::paths() const {
  return {memory_->identity.path(), memory_->identity.path(), memory_->ca.path()};
}

Status TlsCopies::take(TlsTexts texts) {
  RETURN_IF_ERROR(memory_->identity.put(texts.certificate + "\n" + texts.key));
  RETURN_IF_ERROR(memory_->ca.put(texts.ca));
  in_use_ = std::move(texts);
  return {};
}

void TlsCopies::judge(const std::string& file_error) {
  auto sample = evaluate_certificate(in_use_, file_error, SystemClock().wall_now());
  const MutexLock lock(mutex_);
  if (sample.state == CertificateState::kExpiresSoon && sample_.state != sample.state)
    log_warn("a certificate expires soon", {{"reason", sample.problem}});
  sample_ = std::move(sample);
}

void TlsCopies::look() {
  auto texts = reload_tls_files(files_, self_, in_use_, SystemClock().wall_now());
  const bool is_new = texts && *texts != in_use_;
  const auto taken = !texts ? Status(fail(texts.error())) : is_new ? take(*texts) : Status();
  const auto file_error = taken ? std::string() : taken.error().message;
  if (!taken && file_error != last_file_error_) {
    log_error(
        "the files of the inter-node certificate are invalid: the last good ones stay in use "
        "until they expire",
        {{"reason", file_error}});
  } else if (taken && (is_new || !last_file_error_.empty())) {
    log_info("reloaded the inter-node certificate", {});
  }
  last_file_error_ = file_error;
  judge(file_error);
}

void TlsCopies::look_later() {
  timer_->timer.expires_after(kCertificateRefresh);
  timer_->timer.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    look();
    look_later();
  });
}

}  // namespace millrace::node
