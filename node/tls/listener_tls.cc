#include "node/tls/listener_tls.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "node/log/log.h"
#include "node/loops/system_clock.h"

namespace millrace::node {
namespace {

constexpr auto kLookInterval = std::chrono::seconds(1);

bool has_expired(const TlsServer& server) {
  return server.expires_at <= SystemClock().wall_now();
}

std::string date_of(const TlsServer& server) {
  return date_text(X509_get0_notAfter(server.certificate.get()));
}

}  // namespace

Result<std::shared_ptr<ListenerTls>> ListenerTls::open(TlsOptions options,
                                                       std::string advertised_host) {
  std::shared_ptr<ListenerTls> tls(new ListenerTls(std::move(options), std::move(advertised_host)));
  ASSIGN_OR_RETURN(tls->seen_, read_tls_bytes(tls->options_));
  ASSIGN_OR_RETURN(auto server, make_tls_server(tls->options_, tls->seen_));
  if (has_expired(*server)) {
    log_error(
        "the certificate of a listener has expired, or one that vouches for it: clients will not "
        "accept it; put a new one in its place, no restart is needed",
        {{"listener", tls->options_.listener}, {"expired", date_of(*server)}});
  }
  tls->take(std::move(server));
  return tls;
}

std::shared_ptr<const TlsServer> ListenerTls::current() const {
  const MutexLock lock(mutex_);
  return current_;
}

CertificateExpiry ListenerTls::expiry() const {
  const MutexLock lock(mutex_);
  const auto begins_at = moment_of(X509_get0_notBefore(current_->certificate.get()));
  return {options_.listener, current_->expires_at, begins_at.value_or(TimestampMs(0)), complaint_};
}

void ListenerTls::take(std::shared_ptr<const TlsServer> server) {
  if (!advertised_host_.empty() && !is_certified_for(*server->certificate, advertised_host_)) {
    log_warn(
        "the certificate of a listener lacks the host that clients are told, and they will refuse "
        "it: issue one with this name, or tell another in advertised.listeners",
        {{"listener", options_.listener}, {"host", advertised_host_}});
  }
  const MutexLock lock(mutex_);
  current_ = std::move(server);
  complaint_.clear();
}

void ListenerTls::complain(const Error& error) {
  {
    const MutexLock lock(mutex_);
    if (error.message == complaint_) return;
    complaint_ = error.message;
  }
  log_error("the new certificates of a listener are not in order: the last good ones are used on",
            {{"listener", options_.listener}, {"reason", error.message}});
}

void ListenerTls::look() {
  auto bytes = read_tls_bytes(options_);
  if (!bytes) {
    seen_ = {};
    complain(bytes.error());
    return;
  }
  if (*bytes == seen_) return;
  seen_ = std::move(*bytes);
  auto server = make_tls_server(options_, seen_);
  if (!server) {
    complain(server.error());
  } else if (has_expired(**server) && !has_expired(*current())) {
    complain({ErrorCode::kInvalidConfig,
              "the new certificate, or one that vouches for it, has expired"});
  } else {
    log_info("a listener has new certificates",
             {{"listener", options_.listener}, {"expires", date_of(**server)}});
    take(std::move(*server));
  }
}

struct TlsRefresh::Timer {
  explicit Timer(boost::asio::io_context& context) : timer(context) {}
  boost::asio::steady_timer timer;
};

TlsRefresh::TlsRefresh(std::vector<std::shared_ptr<ListenerTls>> listeners)
    : listeners_(std::move(listeners)), timer_(std::make_unique<Timer>(loop_.context())) {
  look_later();
  loop_.start();
}

TlsRefresh::~TlsRefresh() {
  loop_.stop();
}

void TlsRefresh::look_later() {
  timer_->timer.expires_after(kLookInterval);
  timer_->timer.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    for (const auto& each : listeners_) each->look();
    look_later();
  });
}

}  // namespace millrace::node
