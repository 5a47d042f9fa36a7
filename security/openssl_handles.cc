#include "security/openssl_handles.h"

#include <openssl/err.h>

namespace millrace {

std::string take_openssl_error() {
  const auto* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "OpenSSL gives no reason";
}

Bio reading_bio(std::string_view bytes) {
  // OpenSSL refuses a null pointer even for no bytes.
  return Bio(BIO_new_mem_buf(bytes.empty() ? "" : bytes.data(), static_cast<int>(bytes.size())));
}

Bio writing_bio() {
  return Bio(BIO_new(BIO_s_mem()));
}

std::string written_bytes(BIO& bio) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(&bio, &data);
  return {data, static_cast<std::size_t>(size)};
}

}  // namespace millrace
