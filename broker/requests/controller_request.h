#pragma once

#include <memory>

#include "broker/requests/error_map.h"
#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// A client's request that becomes one command to the controller or the quorum. It waits for the
/// command's result, and then until this shard's metadata image contains the change, so that the
/// client's next request sees the change. If the command has changed nothing, there is no image to
/// wait for.
class ControllerRequest : public PendingRequestFor<CommandDone> {
 public:
  explicit ControllerRequest(Call call) : PendingRequestFor(std::move(call)) {}

  bool on_response(HandlerContext& context, CommandDone& done) final {
    result_ = std::move(done.result);
    if (try_finish(context)) return true;
    return false;
  }
  bool on_metadata(HandlerContext& context) final {
    return result_ != nullptr && try_finish(context);
  }
  bool on_deadline(HandlerContext& context) final {
    controller::CommandResult late;
    late.error =
        Error{ErrorCode::kTimedOut, "not done within the request's timeout; it may still happen"};
    finish(context, late);
    return true;
  }

  /// Replies to the client. If `result.error` is set, the whole command has failed and
  /// `result.items` must not be read.
  virtual void finish(HandlerContext& context, const controller::CommandResult& result) = 0;

 private:
  bool try_finish(HandlerContext& context) {
    const Offset end = result_->metadata_end;
    if (end != kNoOffset && context.metadata().image().end_offset() < end) return false;
    finish(context, *result_);
    return true;
  }

  std::shared_ptr<const controller::CommandResult> result_;
};

/// Returns the error of the whole command if there is one, else the error of item number `item`,
/// else null.
inline const Error* error_of(const controller::CommandResult& result, std::size_t item) {
  if (result.error) return &*result.error;
  CHECK(item < result.items.size());
  return result.items[item].error ? &*result.items[item].error : nullptr;
}

/// Writes the error of each item that has failed to its row of a response. `places` has the index
/// in `rows` for each item of the command.
template <class Row>
void copy_item_errors(const controller::CommandResult& result,
                      const std::vector<std::size_t>& places, std::vector<Row>& rows) {
  for (std::size_t item = 0; item < places.size(); ++item) {
    const Error* const error = error_of(result, item);
    if (error == nullptr) continue;
    rows[places[item]].error_code = to_kafka(error->code);
    rows[places[item]].error_message = error->message;
  }
}

/// Submits a command, and keeps the request pending until the command is done or times out.
inline void submit_and_wait(HandlerContext& context, std::unique_ptr<ControllerRequest> running,
                            controller::Request command, std::int32_t timeout_ms) {
  const Token token = context.pending().next_token();
  const auto timeout =
      std::min<Duration>(std::chrono::milliseconds(std::max(0, timeout_ms)), kCommandWaitMax);
  context.submit(token, std::move(command));
  context.pending().add(token, std::move(running), context.now().mono + timeout);
  context.pending().await_metadata(token);
}

/// The command timeout for requests that have no timeout field.
inline constexpr std::int32_t kCommandTimeoutMs = 30'000;

}  // namespace millrace::broker
