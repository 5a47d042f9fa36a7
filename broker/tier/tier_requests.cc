#include "broker/tier/tier_requests.h"

namespace millrace::broker {

ReplyAddress TierRequests::expect(const CallbackScope& scope,
                                  std::function<void(AnyResponse)> done) {
  const std::uint64_t token = io_.next_token();
  handlers_.emplace(
      token, [alive = std::weak_ptr(scope.alive), done = std::move(done)](AnyResponse response) {
        if (!alive.expired()) done(response);
      });
  return {shard_.index, token};
}

void TierRequests::submit(const CallbackScope& scope, controller::Command command, OnResult done) {
  auto on_result = [this, alive = std::weak_ptr(scope.alive),
                    done = std::move(done)](AnyResponse response) {
    const auto result = response.get<CommandDone>().result;
    awaiting_metadata_.emplace(result->metadata_end, [alive, done, result] {
      if (!alive.expired()) done(*result);
    });
    on_metadata();
  };
  shard_.output.commands.emplace_back(expect(scope, std::move(on_result)).token,
                                      std::move(command));
}

/// The append of a marker has no handler, because the log shows its outcome.
void TierRequests::on_response(std::uint64_t token, AnyResponse response) {
  if (const auto handler = handlers_.extract(token)) handler.mapped()(response);
}

void TierRequests::on_metadata() {
  while (!awaiting_metadata_.empty() &&
         awaiting_metadata_.begin()->first <= shard_.metadata.image().end_offset())
    awaiting_metadata_.extract(awaiting_metadata_.begin()).mapped()();
}

}  // namespace millrace::broker
