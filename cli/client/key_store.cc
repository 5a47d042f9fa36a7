#include "cli/client/key_store.h"

#include <fmt/format.h>

#include "cli/client/memory_file.h"
#include "security/key_store.h"
#include "security/pem.h"
#include "security/pem_text.h"

namespace millrace::cli {

namespace {

Problem unusable_store(const std::string& file, const Error& error) {
  std::string why = error.message;
  std::string hint;
  if (error.code == ErrorCode::kUnsupported) {
    hint = "convert it: " + jks_conversion_command(file);
  } else if (error.code == ErrorCode::kPermission) {
    why = "its password is wrong, or the file is corrupt: " + why;
    hint = "it is set with ssl.truststore.password, ssl.keystore.password or ssl.key.password";
  }
  return usage_problem(file, fmt::format("{} cannot be used: {}", file, why), std::move(hint));
}

bool is_pem_store(std::string_view bytes) {
  return store_format(bytes) == StoreFormat::kPem && !normalize_pem(bytes).empty();
}

std::string joined_pem(const std::vector<Certificate>& certificates) {
  std::string pem;
  for (const auto& certificate : certificates) pem += to_pem(*certificate);
  return pem;
}

}  // namespace

Answer<std::string> trusted_certificates(const std::string& file, const std::string& password) {
  const auto bytes = read_store_file(file);
  if (!bytes) return problem(unusable_store(file, bytes.error()));
  if (is_pem_store(*bytes)) return file;  // the TLS library reads it
  const auto certificates = parse_trust_store(*bytes, {password, ""});
  if (!certificates) return problem(unusable_store(file, certificates.error()));
  return make_memory_file(joined_pem(*certificates));
}

Answer<PemFiles> own_certificate(const std::string& file, const std::string& password,
                                 const std::string& key_password) {
  const auto bytes = read_store_file(file);
  if (!bytes) return problem(unusable_store(file, bytes.error()));
  const auto pair = parse_key_store(*bytes, {password, key_password});
  // -X may still give the key or its password, so the TLS library decides about such a PEM file.
  if (!pair && is_pem_store(*bytes)) return PemFiles{file, file};
  if (!pair) return problem(unusable_store(file, pair.error()));
  CLI_LET(certificates, make_memory_file(joined_pem(pair->chain) + joined_pem(pair->others)));
  CLI_LET(key, make_memory_file(to_pem(*pair->key)));
  return PemFiles{certificates, key};
}

}  // namespace millrace::cli
