#include "node/mirror/source_tls.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "node/tls/stores.h"
#include "security/system_cas.h"
#include "security/trust_store.h"

namespace millrace::node {
namespace {

Status load_trusted_certificates(SSL_CTX* context, const TlsStoreOptions& options) {
  if (!options.is_set()) {
    trust_system_cas(context);
    return {};
  }
  ASSIGN_OR_RETURN(const std::string bytes, read_store(options));
  ASSIGN_OR_RETURN(const auto certificates, load_trust_store(bytes, options));
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  for (const Certificate& certificate : certificates) X509_STORE_add_cert(store, certificate.get());
  trust_as_java_does(store);
  return {};
}

Status load_client_certificate(SSL_CTX* context, const TlsStoreOptions& options) {
  if (!options.is_set()) return {};
  ASSIGN_OR_RETURN(const std::string bytes, read_store(options));
  ASSIGN_OR_RETURN(const KeyPair pair, load_key_store(bytes, options));
  return use_key_pair(context, pair, options);
}

}  // namespace

Result<std::shared_ptr<SSL_CTX>> make_source_tls_context(const SourceTlsOptions& options) {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  RETURN_IF_ERROR(load_trusted_certificates(context.get(), options.trust_store));
  RETURN_IF_ERROR(load_client_certificate(context.get(), options.key_store));
  return context;
}

}  // namespace millrace::node
