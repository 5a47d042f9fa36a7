#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// A client's request that has sent several requests to partitions or coordinators, and replies
/// when all have responded. The `slot` of each response is its index in `responses_`.
template <class Response>
class FanOutRequest : public PendingRequestFor<Response> {
 public:
  FanOutRequest(Call call, std::size_t slots)
      : PendingRequestFor<Response>(std::move(call)), responses_(slots) {}

  /// Counts one more response to wait for.
  void expect() { ++outstanding_; }
  [[nodiscard]] bool is_complete() const { return outstanding_ == 0; }

  bool on_response(HandlerContext& context, Response& response) override {
    CHECK(outstanding_ > 0 && response.slot < responses_.size());
    const std::size_t slot = response.slot;
    responses_[slot] = std::move(response);
    if (--outstanding_ > 0) return false;
    finish(context);
    return true;
  }

  /// Replies to the client from `responses_`.
  virtual void finish(HandlerContext& context) = 0;

 protected:
  /// The responses, indexed by slot. The handler fills the slots for which it has sent no request.
  std::vector<Response> responses_;

 private:
  std::size_t outstanding_ = 0;
};

/// Replies at once if no response is outstanding, and otherwise adds the request to
/// PendingRequests.
template <class Request>
void finish_or_wait(HandlerContext& context, Token token, std::unique_ptr<Request> request) {
  if (request->is_complete()) {
    request->finish(context);
  } else {
    context.pending().add(token, std::move(request));
  }
}

}  // namespace millrace::broker
