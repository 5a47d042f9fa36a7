#include "node/peer/certificate_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "node/peer/constants.h"

namespace millrace::node {
namespace {

constexpr const char* kRenew =
    "make a new one with 'millrace tls issue --force' and replace its files, which needs no "
    "restart";

constexpr const char* kRenewAll =
    "it is the CA that expires: make a new one with 'millrace tls init-ca', give every node both, "
    "and issue every certificate again";

std::string utc_text(TimestampMs moment) {
  const std::time_t seconds = moment.value() / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02} UTC", parts.tm_year + 1900, parts.tm_mon + 1,
                     parts.tm_mday, parts.tm_hour, parts.tm_min);
}

/// Returns how long before its expiry a certificate is reported; less for a short-lived one, which
/// is renewed shortly before it expires.
template <class Validity>
std::int64_t notice_ms(const Validity& in_use) {
  const auto lifetime = in_use.expires_at - in_use.begins_at;
  return std::min<std::int64_t>(kCertificateNotice.count(), lifetime / kCertificateNoticeShare);
}

}  // namespace

CertificateSample evaluate_certificate(const TlsTexts& in_use, const std::string& file_error,
                                       TimestampMs now) {
  CertificateSample sample{in_use.expires_at, file_error.empty()};
  const auto end = utc_text(in_use.expires_at);
  const auto left = in_use.expires_at - now;
  const auto* const advice = in_use.ca_ends_first ? kRenewAll : kRenew;
  if (left <= 0) {
    sample.state = CertificateState::kExpired;
    sample.problem = fmt::format(
        "the inter-node certificate expired on {}: other nodes accept no new connection, and this "
        "node cannot start again; {}",
        end, file_error.empty() ? advice : file_error);
  } else if (!file_error.empty()) {
    sample.state = CertificateState::kFilesBad;
    sample.problem = fmt::format(
        "the files of the inter-node certificate are invalid, so that this node cannot start "
        "again; the last good ones are used until {}: {}",
        end, file_error);
  } else if (left <= notice_ms(in_use)) {
    sample.state = CertificateState::kExpiresSoon;
    sample.problem = fmt::format("the inter-node certificate expires on {}; {}", end, advice);
  }
  return sample;
}

CertificateSample evaluate_certificate(const CertificateExpiry& in_use, TimestampMs now) {
  CertificateSample sample{in_use.expires_at, in_use.file_error.empty()};
  const auto left = in_use.expires_at - now;
  if (!in_use.file_error.empty()) {
    sample.state = CertificateState::kFilesBad;
    sample.problem = fmt::format(
        "the certificate files of listener {} are invalid, so that this node must not be "
        "restarted: {}",
        in_use.listener, in_use.file_error);
  } else if (left <= notice_ms(in_use)) {
    sample.state = left <= 0 ? CertificateState::kExpired : CertificateState::kExpiresSoon;
    sample.problem = fmt::format(
        "the certificate of listener {} {} on {}; replace the file of its ssl.keystore.location, "
        "which needs no restart",
        in_use.listener, left <= 0 ? "expired" : "expires", utc_text(in_use.expires_at));
  } else if (!in_use.client_warning.empty()) {
    sample.state = CertificateState::kExpiresSoon;  // the state that health shows as a warning
    sample.problem = fmt::format("clients may refuse the certificate of listener {}: {}",
                                 in_use.listener, in_use.client_warning);
  }
  return sample;
}

}  // namespace millrace::node
