#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/problem.h"

namespace millrace::cli {

/// Files with certificates and keys in PEM format, as every client library takes them.
struct PemFiles {
  std::string certificates;
  std::string key;
};

/// The certificates to trust in a store of Java's: PEM or PKCS12, whatever the name of the file
/// says. Problems: it cannot be read, the password is wrong, or it is in the old format JKS.
Answer<std::string> trusted_certificates(const std::string& file, const std::string& password);

/// The certificate that a client shows, with those that signed it, and its key.
Answer<PemFiles> own_certificate(const std::string& file, const std::string& password);

/// PEM as people put it into a setting, on one line or with other line ends, in lines again.
std::string pem_in_lines(const std::string& text);

/// Java 8 and others encrypt with algorithms that OpenSSL has put aside. False if they are missing.
bool load_old_algorithms();

/// For a verify callback: clears `error` where a chain ends at a trusted certificate that is valid
/// and no root. Returns why the certificate is refused, or nothing.
std::optional<std::string> judge_as_java_does(int& error, std::string_view der);

}  // namespace millrace::cli
