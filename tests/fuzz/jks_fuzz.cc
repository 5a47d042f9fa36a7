// Fuzzes the reader of JKS stores. No changed store passes the check of its password.

#include <cstdint>
#include <string>

#include "base/check.h"
#include "security/jks.h"
#include "security/key_store.h"

using namespace millrace;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::string valid = read_store_file(MILLRACE_JKS_FILE).value();
  // Each three input bytes change one byte of a valid store.
  std::string changed = valid;
  for (std::size_t i = 0; i + 2 < size && i < 12; i += 3)
    changed[(data[i] * 256U + data[i + 1]) % changed.size()] = static_cast<char>(data[i + 2]);
  CHECK(read_jks(changed, "changeit", "changeit").has_value() == (changed == valid));

  const std::string raw = valid.substr(0, 8) + std::string(data, data + size);
  for (const std::string& bytes : {changed, changed.substr(0, size), raw}) {
    const auto pair = parse_key_store(bytes, {"", "changeit"});
    CHECK(!pair || (pair->key && !pair->chain.empty()));
    const auto trusted = parse_trust_store(bytes, {});
    CHECK(!trusted || !trusted->empty());
  }
  return 0;
}
