#include "broker/requests/producer_id_manager.h"

#include <utility>

namespace millrace::broker {

std::optional<ProducerId> ProducerIdManager::take() {
  if (next_ == end_) return std::nullopt;
  return ProducerId(next_++);
}

void ProducerIdManager::await(Token token) {
  waiting_.insert(token);
  maybe_request_block();
}

void ProducerIdManager::maybe_request_block() {
  if (command_token_ != 0) return;
  const NodeId node = shard_.config.node_id;
  const controller::Broker* const self = shard_.metadata.image().broker(node);
  command_token_ = pending_.next_token();
  shard_.output.commands.emplace_back(command_token_,
                                      controller::Command{controller::AllocateProducerIds{
                                          node, self == nullptr ? kNoBrokerEpoch : self->epoch}});
}

void ProducerIdManager::on_allocated(CommandDone& done) {
  command_token_ = 0;
  if (done.result->error) {
    for (const Token token : std::exchange(waiting_, {}))
      pending_.on_response(token, AnyResponse::of(done));
    return;
  }
  next_ = done.result->first_producer_id.value();
  end_ = next_ + done.result->producer_ids;
  // Waking all waiting requests for every block would take quadratic time.
  while (next_ < end_ && !waiting_.empty())
    pending_.on_response(waiting_.extract(waiting_.begin()).value(), AnyResponse::of(done));
  if (!waiting_.empty()) maybe_request_block();
}

}  // namespace millrace::broker
