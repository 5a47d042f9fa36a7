#include "node/tls/handshake_problem.h"

#include <fmt/format.h>
#include <openssl/err.h>

#include <algorithm>

#include "node/tls/subject_name.h"

namespace millrace::node {
namespace {

/// The client chooses its certificate's subject, so the logged length is limited.
constexpr std::size_t kSubjectBytesMax = 200;

bool is_about_our_certificate(int alert) {
  constexpr int kAlerts[] = {SSL_AD_BAD_CERTIFICATE,     SSL_AD_UNSUPPORTED_CERTIFICATE,
                             SSL_AD_CERTIFICATE_REVOKED, SSL_AD_CERTIFICATE_EXPIRED,
                             SSL_AD_CERTIFICATE_UNKNOWN, SSL_AD_UNKNOWN_CA};
  return std::find(std::begin(kAlerts), std::end(kAlerts), alert) != std::end(kAlerts);
}

std::string sentence_for(int reason) {
  const int alert = reason - SSL_AD_REASON_OFFSET;
  if (is_about_our_certificate(alert)) {
    return fmt::format(
        "the client does not accept the certificate of this listener ({}): it needs the CA that "
        "issued it, in ssl.ca.location or ssl.truststore.location, and has to connect by a name "
        "that the certificate has",
        SSL_alert_desc_string_long(alert));
  }
  if (alert > 0)
    return fmt::format("the client ended the TLS handshake: {}", SSL_alert_desc_string_long(alert));
  switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client shows no certificate, and ssl.client.auth asks for one";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_NO_PROTOCOLS_AVAILABLE:
      return "the client speaks no version of TLS that ssl.enabled.protocols names";
    case SSL_R_NO_SHARED_CIPHER:
      return "the client has no cipher suite in common with this listener; see ssl.cipher.suites";
    default:
      return "";
  }
}

}  // namespace

int note_refused_certificate(int is_good, X509_STORE_CTX* context) {
  if (is_good == 1) return 1;
  const auto* certificate = X509_STORE_CTX_get_current_cert(context);
  const auto subject = certificate != nullptr ? subject_name(*certificate) : std::string();
  const int error = X509_STORE_CTX_get_error(context);
  const bool is_weak = error == X509_V_ERR_EE_KEY_TOO_SMALL ||
                       error == X509_V_ERR_CA_KEY_TOO_SMALL || error == X509_V_ERR_CA_MD_TOO_WEAK;
  const auto text =
      fmt::format("the client's certificate is not accepted: {}, at '{}'{}",
                  X509_verify_cert_error_string(error), subject.substr(0, kSubjectBytesMax),
                  is_weak ? kWeakCertificateAdvice : "");
  ERR_raise_data(ERR_LIB_USER, 1, "%s", text.c_str());
  return 0;
}

std::string handshake_problem() {
  std::string problem;
  std::string last = "no reason is known";
  const char* text = nullptr;
  int flags = 0;
  while (const auto error = ERR_get_error_all(nullptr, nullptr, nullptr, &text, &flags)) {
    if (ERR_GET_LIB(error) == ERR_LIB_USER && (flags & ERR_TXT_STRING) != 0) problem = text;
    if (problem.empty() && ERR_GET_LIB(error) == ERR_LIB_SSL)
      problem = sentence_for(ERR_GET_REASON(error));
    if (const auto* const reason = ERR_reason_error_string(error)) last = reason;
  }
  return problem.empty() ? "the TLS handshake failed: " + last : problem;
}

}  // namespace millrace::node
