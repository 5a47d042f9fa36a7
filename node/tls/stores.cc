#include "node/tls/stores.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "node/tls/pem_text.h"
#include "node/tls/pkcs12.h"

namespace millrace::node {
namespace {

/// Java's list of all public authorities has 200 KB.
constexpr std::size_t kStoreBytesMax = 4 << 20;

using File = std::unique_ptr<std::FILE, FreedBy<std::fclose>>;

/// "ssl.keystore.location '/etc/x.p12'"
std::string place_of(const TlsStoreOptions& options) {
  return options.file.empty() ? options.setting
                              : fmt::format("{} '{}'", options.setting, options.file);
}

tl::unexpected<Error> bad(const TlsStoreOptions& options, std::string_view problem) {
  ERR_clear_error();
  return fail(ErrorCode::kInvalidConfig, fmt::format("{}: {}", place_of(options), problem));
}

bool is_java_store(std::string_view bytes) {
  return bytes.starts_with("\xfe\xed\xfe\xed") || bytes.starts_with("\xce\xce\xce\xce");
}
/// PKCS #12 is a sequence of ASN.1.
bool is_pkcs12(std::string_view bytes) {
  return bytes.starts_with('\x30');
}

int give_password(char* buffer, int size, int /*writing*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  if (text.size() > static_cast<std::size_t>(size)) return 0;
  std::copy(text.begin(), text.end(), buffer);
  return static_cast<int>(text.size());
}

PrivateKey key_in(const std::string& pem, std::string password) {
  const Bio bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return read_pem_key(*bio, &give_password, &password);
}

/// Those that begin, whether or not they can be read.
std::size_t count_certificates(std::string_view pem) {
  constexpr std::string_view kFirstLine = "-----BEGIN CERTIFICATE-----";
  std::size_t count = 0;
  for (auto at = pem.find(kFirstLine); at != std::string_view::npos;
       at = pem.find(kFirstLine, at + 1))
    ++count;
  return count;
}

Result<StoreContent> open_pkcs12(std::string_view bytes, const TlsStoreOptions& options) {
  auto content = read_pkcs12(bytes, options.password, options.key_password);
  if (!content) return bad(options, content.error().message);
  return content;
}

Result<StoreContent> content_of(std::string_view bytes, const TlsStoreOptions& options) {
  if (is_java_store(bytes)) {
    return bad(options,
               fmt::format("this is a store in Java's own format; convert it with 'keytool "
                           "-importkeystore -srckeystore {0} -destkeystore {0}.p12 -deststoretype "
                           "PKCS12' and name that file",
                           options.file));
  }
  if (is_pkcs12(bytes)) return open_pkcs12(bytes, options);
  const auto pem = tidy_pem(bytes);
  if (pem.empty()) return bad(options, "this is neither PEM nor PKCS12");
  StoreContent content;
  content.certificates = certificates_in(pem);
  if (!pem.ends_with("-----\n") || content.certificates.size() < count_certificates(pem))
    return bad(options, "a certificate or key in it is cut off or damaged; copy the file again");
  if (pem.find("PRIVATE KEY-----") == std::string::npos) return content;
  content.key = key_in(pem, options.key_password);
  if (content.key) return content;
  const bool is_locked = pem.find("ENCRYPTED") != std::string::npos;
  return bad(options, is_locked ? "its key cannot be opened; look at ssl.key.password"
                                : "its key cannot be read: " + take_openssl_error());
}

/// The certificate of `key` and those that vouch for it, one after the other.
std::vector<Certificate> chain_of(const EVP_PKEY& key, std::vector<Certificate> from) {
  std::vector<Certificate> chain;
  // Of two certificates for one key or authority, an expired one is the second choice.
  std::vector<Certificate> expired;
  for (Certificate& each : std::exchange(from, {}))
    (X509_cmp_current_time(X509_get0_notAfter(each.get())) > 0 ? from : expired)
        .push_back(std::move(each));
  std::ranges::move(expired, std::back_inserter(from));
  auto next = std::find_if(from.begin(), from.end(), [&](const auto& each) {
    return X509_check_private_key(each.get(), &key) == 1;
  });
  while (next != from.end()) {
    chain.push_back(std::move(*next));
    from.erase(next);
    auto* const last = chain.back().get();
    const bool is_root = X509_check_issued(last, last) == X509_V_OK;
    next = is_root ? from.end() : std::find_if(from.begin(), from.end(), [&](const auto& each) {
      return X509_check_issued(each.get(), last) == X509_V_OK;
    });
  }
  ERR_clear_error();
  return chain;
}

}  // namespace

Result<std::string> read_store(const TlsStoreOptions& options) {
  if (options.file.empty()) return options.pem;
  struct stat status{};
  if (::stat(options.file.c_str(), &status) == 0 && !S_ISREG(status.st_mode))
    return bad(options, "the file cannot be read: it is a directory, a pipe or a device");
  errno = 0;
  const File file(std::fopen(options.file.c_str(), "rbe"));
  std::string bytes(std::min<std::size_t>(status.st_size, kStoreBytesMax) + 1, '\0');
  bytes.resize(file ? std::fread(bytes.data(), 1, bytes.size(), file.get()) : 0);
  if (bytes.empty()) {
    return bad(options, fmt::format("the file cannot be read: {}",
                                    errno != 0 ? std::strerror(errno) : "it is empty"));
  }
  if (bytes.size() > kStoreBytesMax)
    return bad(options, fmt::format("the file is larger than {} bytes", kStoreBytesMax));
  return bytes;
}

Result<KeyPair> parse_key_store(std::string_view bytes, const TlsStoreOptions& options) {
  ASSIGN_OR_RETURN(auto content, content_of(bytes, options));
  if (!content.key) {
    return bad(options,
               "there is no private key; a key store has the key and the certificates behind each "
               "other");
  }
  if (content.certificates.empty()) return bad(options, "there is no certificate");
  KeyPair pair{chain_of(*content.key, std::move(content.certificates)), std::move(content.key)};
  if (pair.chain.empty()) return bad(options, "the key belongs to none of the certificates");
  return pair;
}

Result<std::vector<Certificate>> parse_trust_store(std::string_view bytes,
                                                   const TlsStoreOptions& options) {
  ASSIGN_OR_RETURN(auto content, content_of(bytes, options));
  if (content.certificates.empty()) return bad(options, "there is no certificate");
  return std::move(content.certificates);
}

}  // namespace millrace::node
