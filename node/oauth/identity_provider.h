#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "node/loops/mutex.h"
#include "node/oauth/fetch_schedule.h"
#include "security/oauth/key_set.h"

namespace millrace::node {

/// The most tokens that wait for a fetch of the keys. Further ones are refused.
inline constexpr std::size_t kWaitingTokensMax = 1'000;
/// The most bytes of those tokens. The named issuers of a node each get an equal part of it.
inline constexpr std::size_t kWaitingTokenBytesMax = 64 << 20;

/// Reads and parses the key set. Blocks. An error names the cause, but not the URL.
Result<oauth::KeySet> fetch_keys(const ProviderOptions& options,
                                 std::function<bool()> is_cancelled = nullptr);

/// Validates the access tokens of one issuer. Its own thread fetches the provider's keys. After a
/// failed fetch the old keys stay in use; without any keys, every token is refused. Owned by the
/// TrustedIssuers. Any thread may call it.
class IdentityProvider {
 public:
  using Done = absl::AnyInvocable<void(Result<oauth::TokenIdentity>) &&>;
  struct Stats {
    std::string listener;
    std::size_t keys = 0;
    std::uint64_t failed_fetches = 0;
    std::string issuer{};  // its name; empty for a default issuer
  };

  /// Starts the thread. `clock` outlives the provider. `listener` is for log lines.
  IdentityProvider(std::string listener, ProviderOptions options, const Clock& clock,
                   std::size_t waiting_bytes_max = kWaitingTokenBytesMax);
  ~IdentityProvider() { stop(); }
  IdentityProvider(const IdentityProvider&) = delete;
  IdentityProvider& operator=(const IdentityProvider&) = delete;

  /// Calls `done` before it returns, unless the token has an unknown key id. The provider's thread
  /// then calls it after the next fetch.
  void validate(std::string token, Done done);
  /// Cancels a fetch, without waiting for the thread.
  void request_stop();
  /// Ends the thread, and drops the tokens that wait.
  void stop();

  [[nodiscard]] Stats stats() const;

 private:
  struct WaitingToken {
    std::string token;
    std::string key_id;
    Done done;
  };

  void run();
  /// Waits until a fetch is due. Returns false if the provider stops.
  bool wait_for_fetch();
  void fetch();
  void log_fetch(const Result<oauth::KeySet>& fetched);
  [[nodiscard]] Result<oauth::TokenIdentity> check(const oauth::KeySet& keys,
                                                   const std::string& token) const;

  const std::string listener_;
  const ProviderOptions options_;
  const Clock& clock_;
  const std::size_t waiting_bytes_max_;
  std::string logged_outcome_;  // of the last fetch; used by the thread alone
  std::atomic<bool> is_stopping_ = false;
  mutable Mutex mutex_;
  CondVar changed_;
  std::shared_ptr<const oauth::KeySet> keys_ ABSL_GUARDED_BY(mutex_);
  KeyFetchSchedule schedule_ ABSL_GUARDED_BY(mutex_){options_};
  std::vector<WaitingToken> waiting_ ABSL_GUARDED_BY(mutex_);
  std::size_t waiting_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t failed_fetches_ ABSL_GUARDED_BY(mutex_) = 0;
  std::thread thread_;
};

}  // namespace millrace::node
