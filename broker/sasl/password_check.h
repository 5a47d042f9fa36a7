#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/sasl/credential_lookup.h"

namespace millrace::broker {

/// A password that came in plain text, and what it has to fit. Secret.
struct PasswordJob {
  std::uint64_t token = 0;  // of the request that waits
  std::string password;
  std::vector<LoginCredential> credentials;
};
struct PasswordChecked {
  std::uint64_t token = 0;
  std::vector<UsedCredential> fits;
};

/// Any thread; takes milliseconds for each credential, on purpose, and as long whether one fits or
/// not.
PasswordChecked check_password(const PasswordJob& job);

/// The passwords that wait on one shard. One at a time is checked: whoever tries thousands waits
/// himself, and not the disk, whose threads do the work.
class PasswordCheckQueue {
 public:
  void add(PasswordJob job) { waiting_.emplace(job.token, std::move(job)); }
  /// Nobody waits for it any more.
  void drop(std::uint64_t token) { waiting_.erase(token); }
  /// The one to check now, if its turn has come; on_checked() has to follow.
  std::optional<PasswordJob> take_next();
  void on_checked() { is_busy_ = false; }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

 private:
  std::map<std::uint64_t, PasswordJob> waiting_;  // tokens rise, so the first came first
  bool is_busy_ = false;
};

}  // namespace millrace::broker
