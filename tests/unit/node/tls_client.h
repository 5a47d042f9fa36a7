#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>

#include "tests/unit/node/net_client.h"

namespace millrace::node {

/// A blocking TLS client. It does not verify the server's certificate.
class TlsClient {
 public:
  struct Options {
    std::string certificate_file = {};  // empty: no client certificate
    std::string key_file = {};
    int version_max = TLS1_3_VERSION;
    SSL_SESSION* session = nullptr;  // to resume
  };

  explicit TlsClient(std::uint16_t port) : TlsClient(port, Options{}) {}
  TlsClient(std::uint16_t port, const Options& options)
      : client_(port), context_(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free) {
    SSL_CTX_set_max_proto_version(context_.get(), options.version_max);
    if (!options.certificate_file.empty()) {
      SSL_CTX_use_certificate_file(context_.get(), options.certificate_file.c_str(),
                                   SSL_FILETYPE_PEM);
      SSL_CTX_use_PrivateKey_file(context_.get(), options.key_file.c_str(), SSL_FILETYPE_PEM);
    }
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_fd(ssl_.get(), client_.descriptor());
    if (options.session != nullptr) SSL_set_session(ssl_.get(), options.session);
    is_connected_ = SSL_connect(ssl_.get()) == 1;
    note_error();
  }

  bool send(std::string_view bytes) {
    while (!bytes.empty()) {
      const int sent =
          SSL_write(ssl_.get(), bytes.data(), static_cast<int>(std::min(bytes.size(), kPartMax)));
      if (sent <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
  }
  /// Fewer bytes than asked mean that the connection has ended; see problem().
  [[nodiscard]] std::string receive(std::size_t count) {
    std::string got(count, '\0');
    std::size_t have = 0;
    while (have < count) {
      const int part = SSL_read(ssl_.get(), got.data() + have,
                                static_cast<int>(std::min(count - have, kPartMax)));
      if (part <= 0) break;
      have += static_cast<std::size_t>(part);
    }
    note_error();
    got.resize(have);
    return got;
  }

  [[nodiscard]] bool is_connected() const { return is_connected_; }
  [[nodiscard]] bool has_resumed() const { return SSL_session_reused(ssl_.get()) == 1; }
  [[nodiscard]] SSL_SESSION* session() const { return SSL_get1_session(ssl_.get()); }
  /// OpenSSL's message for the first error.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  static constexpr std::size_t kPartMax = 1 << 20;

  void note_error() {
    const auto* const reason = ERR_reason_error_string(ERR_peek_last_error());
    if (problem_.empty() && reason != nullptr) problem_ = reason;
    ERR_clear_error();
  }

  NetClient client_;
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_{nullptr, &SSL_free};
  std::string problem_;
  bool is_connected_ = false;
};

}  // namespace millrace::node
