#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/sasl/credential_lookup.h"

namespace millrace::broker {

/// A PLAIN password, and the credentials to check it against. Contains secrets.
struct PasswordJob {
  std::uint64_t token = 0;  // of the pending request
  std::string password;
  std::vector<UserCredential> credentials;
};
struct PasswordChecked {
  std::uint64_t token = 0;
  std::vector<UsedCredential> matched;
};

/// Returns the credentials that match the password. May run on any thread. By design it takes
/// milliseconds for each credential, and equally long whether the password matches or not.
PasswordChecked check_password(const PasswordJob& job);

/// The passwords that wait to be checked on one shard. One check per shard runs at a time, so that
/// authentication attempts cannot starve disk I/O, which uses the same threads.
class PasswordCheckQueue {
 public:
  /// While more jobs wait, the newest comes first. The clients of the oldest are about to time out.
  static constexpr std::size_t kInOrderMax = 32;
  /// While more jobs wait, one TLS handshake begins for each finished check.
  static constexpr std::size_t kBacklogMax = 8;

  void add(PasswordJob job) { waiting_.emplace(job.token, std::move(job)); }
  /// Removes the job of an abandoned request, unless its check has started.
  void drop(std::uint64_t token) { waiting_.erase(token); }
  /// Removes and returns the next job, or returns nullopt if a check is running or no job waits.
  /// A caller that gets a job has to call on_checked() when the check has finished.
  std::optional<PasswordJob> take_next();
  void on_checked() {
    is_busy_ = false;
    has_finished_check_ = true;
  }
  /// Whether another client may begin its TLS handshake, which then counts.
  bool try_admit_handshake() {
    return std::exchange(has_finished_check_, false) || waiting_.size() <= kBacklogMax;
  }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

 private:
  std::map<std::uint64_t, PasswordJob> waiting_;  // tokens increase, so oldest first
  bool is_busy_ = false;
  bool has_finished_check_ = false;  // since the last handshake
};

}  // namespace millrace::broker
