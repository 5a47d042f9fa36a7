#include "security/certificate_chain.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

namespace millrace {
namespace {

using Store = std::unique_ptr<X509_STORE, FreedBy<X509_STORE_free>>;
using StoreContext = std::unique_ptr<X509_STORE_CTX, FreedBy<X509_STORE_CTX_free>>;

Certificate share(X509* certificate) {
  if (certificate != nullptr) X509_up_ref(certificate);
  return Certificate(certificate);
}

/// The SECLEVEL that the system's OpenSSL configuration requires of every connection.
int security_level() {
  static const int level = [] {
    const std::unique_ptr<SSL_CTX, FreedBy<SSL_CTX_free>> context(SSL_CTX_new(TLS_method()));
    return SSL_CTX_get_security_level(context.get());
  }();
  return level;
}

void set_role(X509_STORE_CTX* context, TlsRole role) {
  // OpenSSL's own names for the purposes that the peer checks in a handshake.
  X509_STORE_CTX_set_default(context, role == TlsRole::kClient ? "ssl_client" : "ssl_server");
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), security_level());
}

TimestampMs first_end(const STACK_OF(X509) * path) {
  auto first = TimestampMs(INT64_MAX);
  for (int i = 0; i < sk_X509_num(path); ++i) {
    const auto end = timestamp_from_asn1(X509_get0_notAfter(sk_X509_value(path, i)));
    if (end) first = std::min(first, *end);
  }
  return first;
}

}  // namespace

ChainVerdict verify_chain(const std::vector<Certificate>& chain, const std::vector<Certificate>& ca,
                          std::optional<TlsRole> role, std::optional<TimestampMs> now) {
  const Store store(X509_STORE_new());
  for (const auto& each : ca) X509_STORE_add_cert(store.get(), each.get());
  const CertificateStack between(sk_X509_new_null());
  for (std::size_t i = 1; i < chain.size(); ++i) {
    sk_X509_push(between.get(), share(chain[i].get()).release());
  }
  const StoreContext context(X509_STORE_CTX_new());
  X509_STORE_CTX_init(context.get(), store.get(), chain[0].get(), between.get());
  if (role) set_role(context.get(), *role);
  if (now) {
    X509_STORE_CTX_set_time(context.get(), 0, now->value() / 1000);
  } else {
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_NO_CHECK_TIME);
  }
  ChainVerdict verdict;
  if (X509_verify_cert(context.get()) == 1) {
    verdict.expires_at = first_end(X509_STORE_CTX_get0_chain(context.get()));
  } else {
    verdict.error = X509_STORE_CTX_get_error(context.get());
    verdict.at = share(X509_STORE_CTX_get_current_cert(context.get()));
    if (!verdict.at) verdict.at = share(chain[0].get());
  }
  ERR_clear_error();
  return verdict;
}

std::vector<std::string> subject_alt_uris(const X509& certificate) {
  std::vector<std::string> uris;
  auto* const names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names, i);
    if (name->type != GEN_URI) continue;
    const auto* uri = name->d.uniformResourceIdentifier;
    uris.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                      static_cast<std::size_t>(ASN1_STRING_length(uri)));
  }
  GENERAL_NAMES_free(names);
  return uris;
}

std::string common_name(const X509& certificate) {
  char text[256];
  const int length = X509_NAME_get_text_by_NID(X509_get_subject_name(&certificate), NID_commonName,
                                               text, sizeof text);
  return {text, static_cast<std::size_t>(std::max(length, 0))};
}

std::string date_text(const ASN1_TIME* time) {
  const Bio bio = writing_bio();
  ASN1_TIME_print(bio.get(), time);
  return written_bytes(*bio);
}

std::optional<TimestampMs> timestamp_from_asn1(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return std::nullopt;
  return TimestampMs(static_cast<std::int64_t>(timegm(&parts)) * 1000);
}

}  // namespace millrace
