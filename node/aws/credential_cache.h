#pragma once

#include <thread>

#include "node/loops/event.h"
#include "security/aws/credential_chain.h"

namespace millrace::node {

/// The bounds of the time between two fetches of credentials.
inline constexpr Duration kCredentialIntervalMin = std::chrono::seconds(1);
inline constexpr Duration kCredentialIntervalMax = std::chrono::minutes(15);

/// Returns the time until the next fetch: half of the remaining lifetime. After a failure, or with
/// credentials that seem to have expired, it is twice the `previous` time, up to 30 s.
Duration credential_refresh_delay(const Result<aws::Credentials>& fetched, Duration previous,
                                  TimestampMs now);

/// Keeps AWS credentials current, with a thread of its own. Any thread may call it.
class CredentialCache {
 public:
  /// Runs on the cache's thread. It ends that thread by returning kShuttingDown.
  using Fetch = std::function<Result<aws::Credentials>(const aws::CredentialContext&)>;

  /// `clock` outlives the cache.
  CredentialCache(aws::CredentialContext context, const Clock& clock,
                  Fetch fetch = aws::fetch_credentials);
  ~CredentialCache();

  /// Returns the newest credentials. They stay in use while no refresh succeeds, also past their
  /// expiry: AWS extends them during its outages, and this machine's clock may be wrong. Errors:
  /// kWouldBlock during the first fetch, and those of the fetch.
  [[nodiscard]] Result<aws::Credentials> current() const;
  /// For an error message: where the credentials come from, and why the last refresh has failed.
  [[nodiscard]] std::string describe() const;
  /// Whether a fetch has ended at or after `time`.
  [[nodiscard]] bool has_fetched_since(MonotonicTime time) const;
  /// Called when a server has refused the credentials.
  void refresh_soon();
  /// Cancels a fetch and ends the thread, without waiting for it.
  void request_stop();

 private:
  void run(const aws::CredentialContext& context);
  void store(Result<aws::Credentials> fetched);
  void wait_for_next_fetch(Duration delay);

  const Clock& clock_;
  const Fetch fetch_;
  Event stopping_;
  mutable Mutex mutex_;
  CondVar wake_;
  std::optional<aws::Credentials> credentials_ ABSL_GUARDED_BY(mutex_);
  std::optional<Error> failure_ ABSL_GUARDED_BY(mutex_);  // of the last fetch
  std::optional<MonotonicTime> fetched_at_ ABSL_GUARDED_BY(mutex_);
  bool is_refresh_requested_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace millrace::node
