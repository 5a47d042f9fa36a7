#include "node/peer/shown_certificate.h"

#include <fmt/format.h>

#include <iterator>

#include "security/pem.h"

namespace millrace::node {
namespace {

/// "node 3", or what the certificate calls itself.
std::string owner_of(const X509& certificate) {
  for (const auto& uri : subject_alt_uris(certificate)) {
    if (const auto name = parse_name_uri(uri)) return fmt::format("node {}", name->node.value());
  }
  return fmt::format("'{}'", common_name(certificate));
}

std::string sentence_about(const ChainVerdict& verdict, const X509& certificate) {
  const auto owner = owner_of(certificate);
  const bool is_own = X509_cmp(verdict.at.get(), &certificate) == 0;
  const auto subject = is_own ? "the certificate of " + owner
                              : fmt::format("the certificate of '{}', which is in the chain of {},",
                                            common_name(*verdict.at), owner);
  if (verdict.error == X509_V_ERR_CERT_HAS_EXPIRED) {
    return fmt::format(
        "{} expired on {}; make {} a new one with 'millrace tls issue --force' and replace its "
        "files",
        subject, date_text(X509_get0_notAfter(verdict.at.get())), owner);
  }
  if (verdict.error == X509_V_ERR_CERT_NOT_YET_VALID) {
    return fmt::format("{} is not valid before {}; compare the clocks of both machines", subject,
                       date_text(X509_get0_notBefore(verdict.at.get())));
  }
  return fmt::format(
      "{} is not accepted with the CA of this node: {}; give both nodes certificates of one CA, "
      "from 'millrace tls issue'",
      subject, X509_verify_cert_error_string(verdict.error));
}

}  // namespace

Status check_shown_certificate(const ShownCertificate& shown, std::string_view ca,
                               const Uuid& cluster_id, TlsRole role, TimestampMs now) {
  auto chain = certificates_in(shown.certificate);
  if (chain.empty())
    return fail(ErrorCode::kInvalidConfig, "the other side shows no certificate that can be read");
  auto between = certificates_in(shown.chain);
  std::move(between.begin(), between.end(), std::back_inserter(chain));
  const auto& certificate = *chain.front();
  const auto verdict = verify_chain(chain, certificates_in(ca), role, now);
  if (!verdict.holds())
    return fail(ErrorCode::kInvalidConfig, sentence_about(verdict, certificate));
  const auto name = find_name(subject_alt_uris(certificate), cluster_id);
  if (!name) return fail(name.error());
  return {};
}

}  // namespace millrace::node
