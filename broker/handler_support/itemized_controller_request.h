#pragma once

#include <cstddef>
#include <vector>

#include "broker/requests/controller_request.h"

namespace millrace::broker {

/// A request whose controller command has items that succeed or fail by themselves. `kRows` points
/// to the member of the response that has a row with an error for each item.
template <class Response, auto kRows>
class ItemizedControllerRequest final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  Response response;
  std::vector<std::size_t> places;  // for each item of the command, the index of its row

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    copy_item_errors(result, places, response.*kRows);
    context.reply(call_, response);
  }
};

}  // namespace millrace::broker
