#pragma once

#include <optional>
#include <string>
#include <string_view>

struct x509_store_st;  // X509_STORE

namespace millrace {

/// Makes OpenSSL use a store as Java uses a trust store: each certificate in it is trusted, whether
/// or not it is a root, and of several CAs with the same name the one that signed the certificate
/// is used.
void trust_as_java_does(x509_store_st* store);

/// For a verify callback: clears `error` where a chain ends at a trusted certificate that is valid
/// and is not a root. Returns why the certificate is refused, or nothing.
std::optional<std::string> verify_as_java_does(int& error, std::string_view der);

}  // namespace millrace
