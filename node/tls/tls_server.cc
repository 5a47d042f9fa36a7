#include "node/tls/tls_server.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <limits>
#include <span>

#include "node/tls/handshake_problem.h"
#include "node/tls/stores.h"
#include "node/tls/subject_name.h"
#include "security/trust_store.h"

namespace millrace::node {
namespace {

auto refuse(const std::string& setting, std::string_view problem) {
  return fail(ErrorCode::kInvalidConfig, fmt::format("{}: {}", setting, problem));
}

/// The cipher suites in OpenSSL's names, by TLS version, because OpenSSL configures them
/// separately.
struct Suites {
  std::string tls12;
  std::string tls13;
};

bool is_of_tls13(std::string_view name) {
  return name.starts_with("TLS_") && name.find("_WITH_") == std::string_view::npos;
}

Suites suites_of(const std::vector<std::string>& names) {
  Suites suites;
  for (const auto& name : names) {
    if (name.ends_with("_SCSV")) continue;  // a signal in Java's lists, not a suite
    auto& list = is_of_tls13(name) ? suites.tls13 : suites.tls12;
    const std::string known = is_of_tls13(name) ? name : OPENSSL_cipher_name(name.c_str());
    list += (list.empty() ? "" : ":") + (known == "(NONE)" ? name : known);
  }
  return suites;
}

/// A version without a suite is left out: OpenSSL would agree on it and then find none.
Status set_versions(SSL_CTX* context, const TlsOptions& options) {
  constexpr const char* kSetting = "ssl.cipher.suites";
  const auto suites = suites_of(options.cipher_suites);
  const bool all = options.cipher_suites.empty();
  if (!suites.tls12.empty() && SSL_CTX_set_cipher_list(context, suites.tls12.c_str()) != 1)
    return refuse(kSetting, fmt::format("OpenSSL knows none of '{}'", suites.tls12));
  if (!suites.tls13.empty() && SSL_CTX_set_ciphersuites(context, suites.tls13.c_str()) != 1)
    return refuse(kSetting, fmt::format("OpenSSL does not know '{}'", suites.tls13));
  const bool has12 = options.allows_tls12 && (all || !suites.tls12.empty());
  const bool has13 = options.allows_tls13 && (all || !suites.tls13.empty());
  if (!has12 && !has13)
    return refuse(kSetting, "none of them is for a version in ssl.enabled.protocols");
  SSL_CTX_set_min_proto_version(context, has12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, has13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  return {};
}

void set_clients(SSL_CTX* context, const std::vector<Certificate>& trusted, ClientAuth auth) {
  auto* const store = SSL_CTX_get_cert_store(context);
  for (const auto& each : trusted) {
    X509_STORE_add_cert(store, each.get());
    SSL_CTX_add_client_CA(context, each.get());
  }
  trust_as_java_does(store);
  const int must = auth == ClientAuth::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | must, &note_refused_certificate);
}

void set_behaviour(SSL_CTX* context) {
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Clients store their own sessions. Without a session id context, a client with a certificate
  // could not resume its session.
  constexpr std::string_view kSessionsOf = "millrace";
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_id_context(context,
                                 reinterpret_cast<const unsigned char*>(kSessionsOf.data()),
                                 static_cast<unsigned>(kSessionsOf.size()));
  SSL_CTX_set_num_tickets(context, 1);
}

/// Public CAs end their chains with a cross-certificate of their root, even after it has expired. A
/// CA that issues certificates after its own has expired has another one, which clients know.
bool ends_in_outdated_certificate(const std::vector<Certificate>& chain) {
  return chain.size() > 1 && ASN1_TIME_compare(X509_get0_notAfter(chain.back().get()),
                                               X509_get0_notBefore(chain.front().get())) < 0;
}

TimestampMs first_end(std::span<const Certificate> chain) {
  auto first = TimestampMs(std::numeric_limits<std::int64_t>::max());
  for (const auto& each : chain)
    first = std::min(first, timestamp_from_asn1(X509_get0_notAfter(each.get())).value_or(first));
  return first;
}

}  // namespace

Result<TlsBytes> read_tls_bytes(const TlsOptions& options) {
  TlsBytes bytes;
  ASSIGN_OR_RETURN(bytes.key_store, read_store(options.key_store));
  if (options.client_auth == ClientAuth::kNone) return bytes;
  ASSIGN_OR_RETURN(bytes.trust_store, read_store(options.trust_store));
  return bytes;
}

Result<std::shared_ptr<const TlsServer>> make_tls_server(const TlsOptions& options,
                                                         const TlsBytes& bytes) {
  auto server = std::make_shared<TlsServer>();
  server->context = {SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
  auto* const context = server->context.get();
  if (context == nullptr) return fail(ErrorCode::kIo, "TLS: " + take_openssl_error());
  set_behaviour(context);
  RETURN_IF_ERROR(set_versions(context, options));
  ASSIGN_OR_RETURN(auto pair, load_key_store(bytes.key_store, options.key_store));
  RETURN_IF_ERROR(use_key_pair(context, pair, options.key_store));
  if (options.client_auth != ClientAuth::kNone) {
    ASSIGN_OR_RETURN(const auto trusted, load_trust_store(bytes.trust_store, options.trust_store));
    set_clients(context, trusted, options.client_auth);
  }
  server->principal_rules = options.principal_rules;
  server->intermediates = static_cast<std::size_t>(
      std::count_if(pair.chain.begin() + 1, pair.chain.end(),
                    [](const Certificate& each) { return X509_self_signed(each.get(), 0) != 1; }));
  server->ends_in_outdated_certificate = ends_in_outdated_certificate(pair.chain);
  server->expires_at =
      first_end(std::span(pair.chain)
                    .first(pair.chain.size() - (server->ends_in_outdated_certificate ? 1 : 0)));
  server->certificate = std::move(pair.chain[0]);
  return std::shared_ptr<const TlsServer>(std::move(server));
}

Result<std::optional<std::string>> client_principal(const TlsServer& server,
                                                    const SSL& connection) {
  const Certificate certificate(SSL_get1_peer_certificate(&connection));
  // A resumed session is not verified again.
  if (certificate && X509_cmp_current_time(X509_get0_notAfter(certificate.get())) <= 0) {
    return fail(ErrorCode::kPermission, fmt::format("the client's certificate has expired, at '{}'",
                                                    subject_name(*certificate)));
  }
  if (!server.principal_rules || !certificate) return std::optional<std::string>();
  const auto subject = subject_name(*certificate);
  if (const auto name = server.principal_rules->name_of(subject))
    return std::optional("User:" + *name);
  return fail(
      ErrorCode::kPermission,
      fmt::format("no rule in ssl.principal.mapping.rules matches the client's certificate '{}'",
                  subject));
}

bool is_certified_for(const X509& certificate, const std::string& host) {
  auto* const x509 = const_cast<X509*>(&certificate);
  const bool is_named = X509_check_ip_asc(x509, host.c_str(), 0) == 1 ||
                        X509_check_host(x509, host.data(), host.size(), 0, nullptr) == 1;
  ERR_clear_error();
  return is_named;
}

}  // namespace millrace::node
