#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/token_bucket.h"
#include "controller/metadata/quota.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// The limits on the connections of a whole node, or of one listener.
struct ConnectionCaps {
  std::size_t connections_max = SIZE_MAX;
  std::optional<double> creation_rate{};  // per second
};

struct AdmissionLimits {
  ConnectionCaps node{10'000};
  std::map<std::string, ConnectionCaps> by_listener{};
  std::size_t per_ip_max = SIZE_MAX;
  std::map<std::string, std::size_t> per_ip_overrides{};  // by canonical_ip_address()
};

/// Decides which connections are accepted, by their number and by their rate.
///
/// Any thread: connections are admitted on the acceptor's loop and leave on their own.
class Admission {
 public:
  struct Refusal {
    std::string limit;  // its name
    /// The client is above its connection_creation_rate. If the connection were closed at once, the
    /// client would only try again sooner.
    bool is_delayed = false;
  };

  /// `burst`: how many seconds of a rate may be used at once.
  Admission(AdmissionLimits limits, Duration burst) : burst_(burst), limits_(std::move(limits)) {}

  /// Connections that are there already stay.
  void set_limits(AdmissionLimits limits);
  void set_quotas(std::shared_ptr<const controller::Quotas> quotas);

  /// How long the listener has to wait before it accepts another connection.
  [[nodiscard]] Duration accept_delay(const std::string& listener, MonotonicTime now) const;
  /// Returns nothing if the connection is admitted; leave() has to follow then.
  [[nodiscard]] std::optional<Refusal> admit(const std::string& listener, const std::string& ip,
                                             MonotonicTime now);
  void leave(const std::string& listener, const std::string& ip);
  /// To be called every second. Forgets the addresses that have not connected within the burst.
  void sweep(MonotonicTime now);

  /// The number of refused connections since the start, by the name of the limit.
  [[nodiscard]] std::map<std::string, std::uint64_t> refusals() const;

 private:
  struct Usage {
    std::size_t connections = 0;
    std::optional<TokenBucket> creations;
  };

  [[nodiscard]] std::optional<Refusal> check_counts(const std::string& listener,
                                                    const std::string& address) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool try_charge_address(const std::string& address, MonotonicTime now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] ConnectionCaps caps_of(const std::string& listener) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void add_connection(Usage& usage, const ConnectionCaps& caps, MonotonicTime now) const;

  const Duration burst_;
  mutable Mutex mutex_;  // guards all below
  AdmissionLimits limits_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const controller::Quotas> quotas_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const controller::Quotas>();
  Usage node_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Usage> by_listener_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, std::size_t> by_address_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, TokenBucket> address_rates_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::uint64_t> refusals_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
