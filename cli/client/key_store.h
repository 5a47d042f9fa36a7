#pragma once

#include <string>

#include "cli/problem.h"

namespace millrace::cli {

/// Files with certificates and keys in PEM format, as every client library takes them.
struct PemFiles {
  std::string certificates;
  std::string key;
};

/// Returns a PEM file with the certificates of a trust store, which is PEM, PKCS #12 or JKS.
/// Problems: the store cannot be read, or its password is wrong.
Answer<std::string> trusted_certificates(const std::string& file, const std::string& password);

/// The same for the client's certificate chain and private key in a key store.
Answer<PemFiles> own_certificate(const std::string& file, const std::string& password,
                                 const std::string& key_password);

}  // namespace millrace::cli
