#include "broker/remote/tier_io.h"

namespace millrace::broker {

void TierIo::send(const CallbackScope& scope, storage::ObjectRequest request, OnResponse done) {
  Pending pending{scope.alive, std::move(done), nullptr, request.body.size()};
  if (request.operation == storage::ObjectOperation::kPut) pending.counters = &copies_;
  if (request.operation == storage::ObjectOperation::kGet) pending.counters = &fetches_;
  const std::uint64_t token = next_token();
  pending_.emplace(token, std::move(pending));
  output_.object_requests.emplace_back(token, std::move(request));
}

void TierIo::on_done(std::uint64_t token, Result<storage::ObjectResponse> response) {
  const auto node = pending_.extract(token);
  CHECK(!node.empty());
  Pending& pending = node.mapped();
  if (ObjectCounters* const counters = pending.counters) {
    ++counters->requests;
    counters->errors += response ? 0 : 1;
    counters->bytes += response ? pending.sent_bytes + response->body.size() : 0;
  }
  if (!pending.scope.expired()) std::move(pending.done)(std::move(response));
}

}  // namespace millrace::broker
