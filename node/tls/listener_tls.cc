#include "node/tls/listener_tls.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "node/log/log.h"
#include "node/loops/system_clock.h"

namespace millrace::node {
namespace {

constexpr auto kLookInterval = std::chrono::seconds(1);

bool has_expired(const TlsServer& server, TimestampMs now) {
  return server.expires_at <= now;
}

TimestampMs valid_from(const TlsServer& server) {
  return timestamp_from_asn1(X509_get0_notBefore(server.certificate.get()))
      .value_or(TimestampMs(0));
}

/// If the current chain has a valid intermediate, an expired issuer in the renewed chain is not a
/// cross-certificate of a root: the renewal has joined a new certificate with an old copy of the
/// intermediate.
bool has_stale_issuer(const TlsServer& renewed, const TlsServer& current, TimestampMs now) {
  return renewed.ends_in_outdated_certificate && renewed.intermediates == 1 &&
         current.intermediates > 0 && !current.ends_in_outdated_certificate &&
         !has_expired(current, now);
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
  if (has_expired(*server, SystemClock().wall_now())) {
    log_error(
        "the certificate of a listener has expired, or one in its chain has: clients will not "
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
  std::string client_warning;
  if (current_->ends_in_outdated_certificate)
    client_warning = "the last certificate of its chain has expired; remove it or replace it";
  if (!has_host(*current_)) client_warning = "it lacks the advertised host " + advertised_host_;
  return {options_.listener, current_->expires_at, valid_from(*current_), file_error_,
          std::move(client_warning)};
}

bool ListenerTls::has_host(const TlsServer& server) const {
  return advertised_host_.empty() || is_certified_for(*server.certificate, advertised_host_);
}

void ListenerTls::take(std::shared_ptr<const TlsServer> server) {
  if (!has_host(*server)) {
    log_warn(
        "the certificate of a listener lacks the advertised host, so clients will refuse it: issue "
        "one with this name, or set another in advertised.listeners",
        {{"listener", options_.listener}, {"host", advertised_host_}});
  }
  if (server->ends_in_outdated_certificate) {
    log_warn(
        "the last certificate in the chain of a listener has expired: that is harmless for a "
        "cross-certificate of the root; otherwise clients refuse the chain, and it needs the CA's "
        "current certificate",
        {{"listener", options_.listener}});
  }
  const MutexLock lock(mutex_);
  current_ = std::move(server);
  file_error_.clear();
}

void ListenerTls::report_file_error(const Error& error) {
  {
    const MutexLock lock(mutex_);
    if (error.message == file_error_) return;
    file_error_ = error.message;
  }
  log_error("the new certificates of a listener are invalid: the last good ones stay in use",
            {{"listener", options_.listener}, {"reason", error.message}});
}

void ListenerTls::reload(TimestampMs now) {
  auto bytes = read_tls_bytes(options_);
  if (!bytes) {
    seen_ = {};
    report_file_error(bytes.error());
    return;
  }
  if (*bytes == seen_ && (!retry_at_ || now < *retry_at_)) return;
  retry_at_.reset();
  seen_ = std::move(*bytes);
  auto server = make_tls_server(options_, seen_);
  if (!server) {
    report_file_error(server.error());
  } else if ((has_expired(**server, now) && !has_expired(*current(), now)) ||
             has_stale_issuer(**server, *current(), now)) {
    report_file_error(
        {ErrorCode::kInvalidConfig, "the new certificate, or one in its chain, has expired"});
  } else if (has_host(*current()) && !has_host(**server)) {
    report_file_error({ErrorCode::kInvalidConfig, "the new certificate lacks the advertised host " +
                                                      advertised_host_ +
                                                      ", so clients would refuse it"});
  } else if (now < valid_from(**server) && !has_expired(*current(), now)) {
    retry_at_ = std::min(valid_from(**server), current()->expires_at);
    report_file_error({ErrorCode::kInvalidConfig,
                       "the new certificate is not valid before " +
                           date_text(X509_get0_notBefore((*server)->certificate.get()))});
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
  schedule_reload();
  loop_.start();
}

TlsRefresh::~TlsRefresh() {
  loop_.stop();
}

void TlsRefresh::schedule_reload() {
  timer_->timer.expires_after(kLookInterval);
  timer_->timer.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    for (const auto& each : listeners_) each->reload(SystemClock().wall_now());
    schedule_reload();
  });
}

}  // namespace millrace::node
