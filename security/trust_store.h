#pragma once

#include <optional>
#include <string>
#include <string_view>

struct x509_store_st;  // X509_STORE

namespace millrace {

/// Makes OpenSSL treat `store` as Java treats a trust store: every certificate in the store is
/// trusted, even one that is not a root CA. If several CAs have the same name, OpenSSL uses the CA
/// that signed the certificate being verified.
void trust_as_java_does(x509_store_st* store);

/// For use in a TLS verify callback. Clears `error` if the chain ends at the certificate `der`,
/// which is trusted and currently valid but is not a root CA. Returns why the certificate is
/// rejected, or nullopt if it is accepted.
std::optional<std::string> verify_as_java_does(int& error, std::string_view der);

}  // namespace millrace
