#include "broker/transactions/marker_writer.h"

#include "broker/groups/group_host.h"

namespace millrace::broker {

void MarkerWriter::on_message(NodeId from, const TransactionMessage& message) {
  write({message.id, message.leader_epoch, std::get<WriteMarker>(message.body),
         FromCoordinator(from, message)});
}

void MarkerWriter::on_ask(const AbortTransactionRequest& ask) {
  write({ask.id, ask.leader_epoch, {{ask.producer, false, ask.coordinator_epoch}, false}, ask});
}

void MarkerWriter::write(Writing writing) {
  // A coordinator that loads reads up to an end that this marker would lie behind.
  if (groups_.is_loading(writing.id)) {
    AppendResponse refusal;
    refusal.error = Error{ErrorCode::kNotLeaderOrFollower, "the groups are being loaded"};
    return answer(writing, std::move(refusal));
  }
  const SharedBytes bytes = kafka::build_marker(writing.write.marker, now_.wall);
  AppendRequest ask;
  ask.reply_to = {self_, tokens_.next()};
  ask.id = writing.id;
  ask.batch = {kafka::read_batch_header(bytes.view()), bytes};
  ask.deadline = kUntilDecided;
  ask.leader_epoch = writing.leader_epoch;
  ask.marker = writing.write;
  writing_.emplace(ask.reply_to.token, std::move(writing));
  output_.messages.emplace_back(self_, ShardMessage{std::move(ask)});
}

void MarkerWriter::on(const AppendResponse& outcome) {
  const auto known = writing_.extract(outcome.token);
  const Writing& writing = known.mapped();
  if (!outcome.error) groups_.on_marker(writing.id, writing.leader_epoch, writing.write.marker);
  answer(writing, outcome);
}

void MarkerWriter::answer(const Writing& writing, AppendResponse outcome) {
  if (const auto* const ask = std::get_if<AbortTransactionRequest>(&writing.asked)) {
    outcome.token = ask->reply_to.token;
    outcome.slot = ask->slot;
    output_.messages.emplace_back(ask->reply_to.shard, ShardMessage{std::move(outcome)});
    return;
  }
  // A partition that has seen a later epoch of the producer has had this marker.
  const bool is_done = !outcome.error || outcome.error->code == ErrorCode::kInvalidProducerEpoch;
  const auto& [node, message] = std::get<FromCoordinator>(writing.asked);
  output_.replica_messages.emplace_back(node, message.reply(MarkerWritten{is_done}));
}

}  // namespace millrace::broker
