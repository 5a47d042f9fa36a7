#include "broker/sasl/credential_lookup.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/sasl/mechanism.h"
#include "security/scram_keys.h"

namespace millrace::broker {
namespace {

constexpr std::size_t kUsualSaltBytes = 16;

/// Returns `size` bytes that are unpredictable without the secret.
std::string derive_bytes(std::string_view secret, std::string_view purpose,
                         const controller::ScramId& id, std::size_t size) {
  std::string bytes;
  for (int block = 0; bytes.size() < size; ++block) {
    bytes += scram_hmac(
        ScramHash::kSha512, secret,
        fmt::format("{} {} {} {}", purpose, block, static_cast<int>(id.mechanism), id.user));
  }
  bytes.resize(size);
  return bytes;
}

/// Copies the iteration count and the salt length from the next real user, so that the fake
/// credential looks like the others in this cluster.
controller::ScramCredential make_fake_credential(const controller::ScramCredentials& all,
                                                 const controller::ScramId& id,
                                                 std::string_view secret) {
  auto like = all.lower_bound(id);
  if (like == all.end()) like = all.begin();
  const bool is_first = like == all.end();
  const std::size_t key_bytes = id.mechanism == controller::ScramMechanism::kSha256 ? 32 : 64;
  return {.salt = derive_bytes(secret, "salt", id,
                               is_first ? kUsualSaltBytes : like->second.salt.size()),
          .stored_key = derive_bytes(secret, "stored key", id, key_bytes),
          .server_key = derive_bytes(secret, "server key", id, key_bytes),
          .iterations = is_first ? controller::kScramIterationsMin : like->second.iterations};
}

}  // namespace

UserCredential find_user_credential(const controller::ScramCredentials& all, controller::ScramId id,
                                    std::string_view secret) {
  auto made_up = make_fake_credential(all, id, secret);  // always, so that timing reveals nothing
  const auto found = all.find(id);
  if (found != all.end()) return {std::move(id), found->second, true};
  return {std::move(id), std::move(made_up), false};
}

bool are_credentials_current(const std::vector<UsedCredential>& used,
                             const controller::ScramCredentials& all) {
  return std::all_of(used.begin(), used.end(), [&](const UsedCredential& each) {
    const auto found = all.find(each.id);
    return found != all.end() && equal_secrets(found->second.stored_key, each.stored_key);
  });
}

}  // namespace millrace::broker
