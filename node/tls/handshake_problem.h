#pragma once

#include <openssl/ssl.h>

#include <string>

namespace millrace::node {

inline constexpr const char* kWeakCertificateAdvice =
    "; RSA keys of 1,024 bits and signatures with SHA-1 or MD5 are refused on purpose: issue it "
    "again with 2,048 bits and SHA-256";

/// For SSL_CTX_set_verify: keeps what is wrong with a client's certificate for handshake_problem().
int note_refused_certificate(int is_good, X509_STORE_CTX* context);

/// Returns why a client's handshake has just failed on this thread, as a sentence for the log that
/// says what to do. Requires: SSL_get_error() returned SSL_ERROR_SSL.
std::string handshake_problem();

}  // namespace millrace::node
