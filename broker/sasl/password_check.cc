#include "broker/sasl/password_check.h"

#include "broker/sasl/mechanism.h"

namespace millrace::broker {

PasswordChecked check_password(const PasswordJob& job) {
  PasswordChecked checked{job.token, {}};
  for (const auto& [id, credential, is_real] : job.credentials) {
    const ScramHash hash = hash_of(id.mechanism);
    const ScramKeys keys = scram_keys(
        hash, salted_password(hash, job.password, credential.salt, credential.iterations));
    if (equal_secrets(keys.stored_key, credential.stored_key) && is_real)
      checked.matched.push_back({id, credential.stored_key});
  }
  return checked;
}

std::optional<PasswordJob> PasswordCheckQueue::take_next() {
  if (is_busy_ || waiting_.empty()) return std::nullopt;
  is_busy_ = true;
  const auto next = waiting_.size() > kInOrderMax ? std::prev(waiting_.end()) : waiting_.begin();
  return std::move(waiting_.extract(next).mapped());
}

}  // namespace millrace::broker
