#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <map>
#include <utility>

#include "broker/any_response.h"
#include "broker/reply_address.h"

namespace millrace::broker {

/// Tracks the requests that coordinators have sent to shards and that have no response yet, and
/// holds the callback for each response. Owned by the CoordinatorRuntime.
class InFlightRequests {
 public:
  explicit InFlightRequests(TokenOwner owner) : tokens_(owner) {}

  /// Registers a request and its callback. Returns the token that the response has to carry.
  /// `coordinator` is the partition of the coordinator that sends the request.
  template <class Response, class Callback>
  std::uint64_t add(const TopicPartitionId& coordinator, Callback callback) {
    const std::uint64_t token = tokens_.next();
    requests_.emplace(
        token, Request{coordinator, [callback = std::move(callback)](AnyResponse response) mutable {
                         callback(response.get<Response>());
                       }});
    return token;
  }

  /// Calls the request's callback, unless the request was cancelled.
  void on_response(std::uint64_t token, AnyResponse response) {
    if (const auto request = requests_.extract(token)) request.mapped().callback(response);
  }

  /// Cancels all requests of one coordinator.
  void cancel(const TopicPartitionId& coordinator) {
    std::erase_if(requests_,
                  [&](const auto& each) { return each.second.coordinator == coordinator; });
  }

 private:
  struct Request {
    TopicPartitionId coordinator;
    absl::AnyInvocable<void(AnyResponse)> callback;
  };

  TokenSource tokens_;
  std::map<std::uint64_t, Request> requests_;
};

}  // namespace millrace::broker
