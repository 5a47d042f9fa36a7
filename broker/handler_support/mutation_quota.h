#pragma once

#include <cstdint>
#include <vector>

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Applies controller_mutation_rate to one request that creates or deletes partitions (KIP-599).
/// A topic is admitted if the client is within its quota before that topic, so a single topic may
/// have any number of partitions. It is charged at once, because the client may disconnect, and is
/// refunded if it fails. Owned by the pending request.
class MutationQuota {
 public:
  static constexpr const char* kRefusal =
      "the client is above its controller_mutation_rate; try again after the throttle time";

  /// What happens to a client that is above its quota.
  enum class Enforcement : std::uint8_t {
    kRefuseAndThrottle,
    kThrottle,  // for a client that would not understand THROTTLING_QUOTA_EXCEEDED
    kRefuse,    // for automatic topics: the connection also carries the client's records
  };

  MutationQuota(const Call& call, Enforcement enforcement)
      : quota_(call.context.quota), enforcement_(enforcement) {}
  /// `first_with_error` is the first version of the request's API that has the error.
  MutationQuota(const Call& call, std::int16_t first_with_error)
      : MutationQuota(call, call.version >= first_with_error ? Enforcement::kRefuseAndThrottle
                                                             : Enforcement::kThrottle) {}

  /// Returns false if the topic has to be refused. Otherwise the caller has to add the topic as
  /// the next item of the controller's command.
  [[nodiscard]] bool admit(const HandlerContext& context, std::int64_t partitions);
  /// To be called before the reply. `result` is that of the command, and empty if none was sent.
  void settle(const HandlerContext& context, const controller::CommandResult& result) const;

 private:
  struct Reservation {
    double partitions = 0;
    double refund = 0;
  };

  ClientQuota* const quota_;
  const Enforcement enforcement_;
  bool has_refused_ = false;
  std::vector<Reservation> reservations_;  // by item of the command
};

}  // namespace millrace::broker
