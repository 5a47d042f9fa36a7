#pragma once

#include <cstdint>
#include <utility>

#include "base/memory_budget.h"
#include "broker/any_response.h"
#include "broker/requests/call.h"

namespace millrace::broker {

class HandlerContext;

/// Identifies one pending request on its shard; never 0.
using Token = std::uint64_t;

/// A client's request that waits for events: a small state machine. PendingRequests owns the object
/// and finds it by a token. Internal requests to partitions and coordinators carry that token, so
/// that their responses reach the object. Each function that returns a bool returns true when it
/// has replied; the object is then destroyed.
class PendingRequest {
 public:
  explicit PendingRequest(Call call) : call_(std::move(call)) {}
  virtual ~PendingRequest() = default;
  PendingRequest(const PendingRequest&) = delete;
  PendingRequest& operator=(const PendingRequest&) = delete;

  /// Called when a response with the request's token arrives.
  virtual bool on_any_response(HandlerContext& /*context*/, AnyResponse /*response*/) {
    return false;
  }
  /// Called when the shard has a newer metadata image, but only after
  /// PendingRequests::await_metadata().
  virtual bool on_metadata(HandlerContext& /*context*/) { return false; }
  virtual bool on_deadline(HandlerContext& /*context*/) { return false; }
  /// Called when the client's connection has closed. The request has to cancel the work that it has
  /// started.
  virtual void on_abandoned(HandlerContext& /*context*/) {}

  [[nodiscard]] const Call& call() const { return call_; }
  /// Keeps the charge for the request's state, in place of an earlier one.
  void set_charge(MemoryCharge charge) { charge_ = std::move(charge); }

 protected:
  Call call_;

 private:
  MemoryCharge charge_;
};

/// A pending request that receives responses of one type.
template <class Response>
class PendingRequestFor : public PendingRequest {
 public:
  using PendingRequest::PendingRequest;

  bool on_any_response(HandlerContext& context, AnyResponse response) final {
    return on_response(context, response.get<Response>());
  }
  virtual bool on_response(HandlerContext& context, Response& response) = 0;
};

}  // namespace millrace::broker
