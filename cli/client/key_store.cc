#include "cli/client/key_store.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <memory>
#include <sstream>

#include "cli/client/memory_file.h"

namespace millrace::cli {
namespace {

template <auto Free>
struct StoreFreed {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using StoreKey = std::unique_ptr<EVP_PKEY, StoreFreed<EVP_PKEY_free>>;
using StoreCertificate = std::unique_ptr<X509, StoreFreed<X509_free>>;
using StoreMemory = std::unique_ptr<BIO, StoreFreed<BIO_free>>;
using StoreBundle = std::unique_ptr<PKCS12, StoreFreed<PKCS12_free>>;

struct FreeChain {
  void operator()(STACK_OF(X509) * chain) const { sk_X509_pop_free(chain, X509_free); }
};
using StoreChain = std::unique_ptr<STACK_OF(X509), FreeChain>;

/// More is no store of certificates.
constexpr std::size_t kStoreBytesMax = std::size_t{16} << 20;
constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kJksMagic = "\xFE\xED\xFE\xED";

Problem unusable_store(const std::string& file, const std::string& why, std::string hint = "") {
  return usage_problem(file, fmt::format("{} cannot be used: {}", file, why), std::move(hint));
}

Answer<std::string> read_store(const std::string& file) {
  std::ifstream input(file, std::ios::binary);
  if (!input) return problem(unusable_store(file, std::strerror(errno)));
  std::string bytes(kStoreBytesMax + 1, '\0');
  input.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(input.gcount()));
  if (bytes.size() > kStoreBytesMax) return problem(unusable_store(file, "it is too large"));
  if (!bytes.starts_with(kJksMagic)) return bytes;
  return problem(unusable_store(
      file, "it is in the format JKS, which only Java reads",
      fmt::format("convert it: keytool -importkeystore -srckeystore {0} -destkeystore {0}.p12 "
                  "-deststoretype PKCS12",
                  file)));
}

bool is_pem(const std::string& bytes) {
  return bytes.find(kPemBegin) != std::string::npos;
}

/// What a PKCS12 file holds.
struct OpenedStore {
  StoreKey key;
  StoreCertificate certificate;
  StoreChain others;
};

/// False when it cannot be read with this password.
bool open_store(PKCS12* bundle, const std::string& password, OpenedStore& opened) {
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  const bool done = PKCS12_parse(bundle, password.c_str(), &key, &certificate, &others) == 1;
  ERR_clear_error();
  opened = {StoreKey(key), StoreCertificate(certificate), StoreChain(others)};
  return done;
}

Answer<OpenedStore> open_pkcs12(const std::string& bytes, const std::string& file,
                                const std::string& password) {
  const StoreMemory memory(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  const StoreBundle bundle(d2i_PKCS12_bio(memory.get(), nullptr));
  ERR_clear_error();
  if (bundle == nullptr) return problem(unusable_store(file, "it is neither PEM nor PKCS12"));
  // Java checks the integrity only where there are a MAC and a password; OpenSSL insists on it.
  const bool is_checked = PKCS12_mac_present(bundle.get()) != 0 && !password.empty();
  if (!is_checked) PKCS12_set_mac(bundle.get(), password.c_str(), -1, nullptr, 0, 1, nullptr);
  const auto wrong_password = [&] {
    ERR_clear_error();
    return problem(unusable_store(file, "its password is wrong",
                                  "it is set with ssl.truststore.password or "
                                  "ssl.keystore.password"));
  };
  if (PKCS12_verify_mac(bundle.get(), password.c_str(), -1) != 1) return wrong_password();
  OpenedStore opened;
  if (open_store(bundle.get(), password, opened)) return opened;
  if (load_old_algorithms() && open_store(bundle.get(), password, opened)) return opened;
  if (!is_checked) return wrong_password();
  ERR_clear_error();
  return problem(unusable_store(file, "it is encrypted in a way that OpenSSL does not read here"));
}

void append_certificate(BIO* memory, X509* certificate) {
  if (certificate != nullptr) PEM_write_bio_X509(memory, certificate);
}

std::string memory_text(BIO* memory) {
  char* data = nullptr;
  const auto count = BIO_get_mem_data(memory, &data);
  return {data, static_cast<std::size_t>(count)};
}

/// All certificates, the own one first.
std::string certificates_of(const OpenedStore& store) {
  const StoreMemory memory(BIO_new(BIO_s_mem()));
  append_certificate(memory.get(), store.certificate.get());
  for (int i = 0; i < sk_X509_num(store.others.get()); ++i)
    append_certificate(memory.get(), sk_X509_value(store.others.get(), i));
  return memory_text(memory.get());
}

}  // namespace

/// OpenSSL reports this error only for a certificate from the trust store. It goes on to check the
/// signatures and the host, but not the dates of that certificate.
std::optional<std::string> judge_as_java_does(int& error, std::string_view der) {
  if (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    const StoreCertificate trusted(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
    if (trusted && X509_cmp_timeframe(nullptr, X509_get0_notBefore(trusted.get()),
                                      X509_get0_notAfter(trusted.get())) == 0)
      error = X509_V_OK;
  }
  if (error == X509_V_OK) return std::nullopt;
  return X509_verify_cert_error_string(error);
}

bool load_old_algorithms() {
  return OSSL_PROVIDER_load(nullptr, "default") != nullptr &&
         OSSL_PROVIDER_load(nullptr, "legacy") != nullptr;
}

Answer<std::string> trusted_certificates(const std::string& file, const std::string& password) {
  const auto bytes = read_store(file);
  if (!bytes) return problem(bytes.error());
  if (is_pem(*bytes)) return file;
  const auto store = open_pkcs12(*bytes, file, password);
  if (!store) return problem(store.error());
  const auto certificates = certificates_of(*store);
  if (certificates.empty()) return problem(unusable_store(file, "it holds no certificate"));
  return make_memory_file(certificates);
}

Answer<PemFiles> own_certificate(const std::string& file, const std::string& password) {
  const auto bytes = read_store(file);
  if (!bytes) return problem(bytes.error());
  if (is_pem(*bytes)) return PemFiles{file, file};
  const auto store = open_pkcs12(*bytes, file, password);
  if (!store) return problem(store.error());
  if (store->key == nullptr || store->certificate == nullptr)
    return problem(unusable_store(file, "it holds no key with its certificate"));
  const StoreMemory key(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(key.get(), store->key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  const auto certificates = make_memory_file(certificates_of(*store));
  if (!certificates) return problem(certificates.error());
  const auto key_file = make_memory_file(memory_text(key.get()));
  if (!key_file) return problem(key_file.error());
  return PemFiles{*certificates, *key_file};
}

std::string pem_in_lines(const std::string& text) {
  constexpr std::string_view kDashes = "-----";
  constexpr std::size_t kLine = 64;
  std::string lines;
  std::size_t column = 0;
  for (std::size_t at = 0; at < text.size();) {
    if (text.compare(at, kDashes.size(), kDashes) == 0) {
      const auto end = text.find(kDashes, at + kDashes.size());
      if (end == std::string::npos) break;
      if (column > 0) lines += '\n';
      lines += text.substr(at, end + kDashes.size() - at) + "\n";
      at = end + kDashes.size();
      column = 0;
      continue;
    }
    const char c = text[at++];
    if (c == ' ' || c == '\n' || c == '\r' || c == '\t') continue;
    lines += c;
    if (++column == kLine) {
      lines += '\n';
      column = 0;
    }
  }
  return lines;
}

}  // namespace millrace::cli
