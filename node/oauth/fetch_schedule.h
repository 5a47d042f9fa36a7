#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "node/oauth/provider_options.h"

namespace millrace::node {

/// The shortest time between two fetches of the keys, whatever clients send.
inline constexpr Duration kKeyFetchIntervalMin = std::chrono::seconds(1);
/// A key id that a fetch has not brought causes no further fetch for this long.
inline constexpr Duration kMissingKeyMemory = std::chrono::minutes(1);
/// The most missing key ids that are remembered.
inline constexpr std::size_t kMissingKeysMax = 1'000;

/// Decides when the keys of an identity provider are fetched. Pure; owned by an IdentityProvider.
class KeyFetchSchedule {
 public:
  /// `options` outlives the schedule. The first fetch is due at once.
  explicit KeyFetchSchedule(const ProviderOptions& options) : options_(options) {}

  [[nodiscard]] MonotonicTime next_fetch() const { return next_fetch_; }
  void on_fetched(bool has_succeeded, MonotonicTime now);

  /// Called for a token with an unknown key id. Returns true if the next fetch is now due as soon
  /// as possible, so that the token should wait for it.
  [[nodiscard]] bool request_fetch(const std::string& key_id, MonotonicTime now);
  /// Called if a successful fetch has not brought the key.
  void on_key_missing(const std::string& key_id, MonotonicTime now);

 private:
  const ProviderOptions& options_;
  MonotonicTime next_fetch_ = MonotonicTime::min();
  MonotonicTime earliest_fetch_ = MonotonicTime::min();
  Backoff backoff_{options_.retry_backoff, options_.retry_backoff_max};
  std::map<std::size_t, MonotonicTime> missing_since_;  // by the hash of the key id
};

}  // namespace millrace::node
