#include "cli/client/tls_context.h"

#include <openssl/x509v3.h>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/context.hpp>

#include "security/legacy_algorithms.h"
#include "security/system_cas.h"
#include "security/trust_store.h"

namespace millrace::cli {
namespace {

namespace ssl = boost::asio::ssl;
using boost::system::error_code;

std::optional<std::string> unusable(const char* what, const std::string& file,
                                    const error_code& error) {
  if (!error) return std::nullopt;
  return std::string(what) + " " + file + " cannot be used: " + error.message();
}

std::optional<std::string> load_authorities(ssl::context& context, const TlsOptions& options) {
  error_code error;
  if (options.ca_file.empty()) {
    trust_system_cas(context.native_handle());
    return std::nullopt;
  }
  context.load_verify_file(options.ca_file, error);
  trust_as_java_does(SSL_CTX_get_cert_store(context.native_handle()));
  return unusable("ssl.ca.location", options.ca_file, error);
}

std::optional<std::string> load_own_certificate(ssl::context& context, const TlsOptions& options) {
  error_code error;
  if (!options.certificate_file.empty()) {
    context.use_certificate_chain_file(options.certificate_file, error);
    if (error) return unusable("ssl.certificate.location", options.certificate_file, error);
  }
  if (!options.key_file.empty()) {
    context.set_password_callback(
        [password = options.key_password](auto, auto) { return password; }, error);
    context.use_private_key_file(options.key_file, ssl::context::pem, error);
    if (error && enable_legacy_algorithms())
      context.use_private_key_file(options.key_file, ssl::context::pem, error);
  }
  return unusable("ssl.key.location", options.key_file, error);
}

}  // namespace

std::optional<std::string> configure_tls(ssl::context& context, const TlsOptions& options) {
  error_code error;
  context.set_options(ssl::context::no_tlsv1 | ssl::context::no_tlsv1_1, error);
  context.set_verify_mode(options.verify_certificate ? ssl::verify_peer : ssl::verify_none, error);
  if (auto wrong = load_authorities(context, options)) return wrong;
  return load_own_certificate(context, options);
}

}  // namespace millrace::cli
