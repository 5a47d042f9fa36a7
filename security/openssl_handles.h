#pragma once

#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>

namespace millrace {

/// The deleter of a unique_ptr that owns an object of a C library.
template <auto Free>
struct FreedBy {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;
using Bio = std::unique_ptr<BIO, FreedBy<BIO_free_all>>;
struct FreesCertificates {
  void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }
};
using CertificateStack = std::unique_ptr<STACK_OF(X509), FreesCertificates>;

/// Returns a short description of OpenSSL's last error, and clears its error queue.
std::string take_openssl_error();

/// Returns a memory BIO that reads from `bytes`. `bytes` must outlive the BIO.
Bio reading_bio(std::string_view bytes);
/// Returns a memory BIO for writing. written_bytes() returns the bytes written to such a BIO.
Bio writing_bio();
std::string written_bytes(BIO& bio);

}  // namespace millrace
