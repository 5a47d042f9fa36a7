#include "broker/transactions/marker_writer.h"

#include "broker/groups/group_host.h"

namespace millrace::broker {

void MarkerWriter::on_marker_request(NodeId from, const TransactionMessage& message) {
  append({message.id, message.leader_epoch, std::get<WriteMarker>(message.body),
          CoordinatorRequest(from, message)});
}

void MarkerWriter::abort(const AbortTransactionRequest& request) {
  append({request.id,
          request.leader_epoch,
          {{request.producer, false, request.coordinator_epoch}, false},
          request});
}

void MarkerWriter::append(PendingMarker marker) {
  // A group coordinator loads only up to the offset at which it began, so it would miss the marker.
  if (groups_.is_loading(marker.id))
    return respond(
        marker, {.error = Error{ErrorCode::kNotLeaderOrFollower, "the groups are being loaded"}});
  const SharedBytes bytes = kafka::build_marker(marker.write.marker, shard_.now.wall);
  AppendRequest request;
  request.reply_to = {shard_.index, tokens_.next()};
  request.id = marker.id;
  request.batch = {kafka::read_batch_header(bytes.view()), bytes};
  request.deadline = kUntilDecided;
  request.leader_epoch = marker.leader_epoch;
  request.marker = marker.write;
  pending_.emplace(request.reply_to.token, std::move(marker));
  shard_.output.send(shard_.index, std::move(request));
}

void MarkerWriter::on_appended(const AppendResponse& response) {
  const auto pending = pending_.extract(response.token);
  const PendingMarker& marker = pending.mapped();
  if (!response.error) groups_.on_marker(marker.id, marker.leader_epoch, marker.write.marker);
  respond(marker, response);
}

void MarkerWriter::respond(const PendingMarker& marker, AppendResponse result) {
  if (const auto* const request = std::get_if<AbortTransactionRequest>(&marker.request)) {
    result.token = request->reply_to.token;
    result.slot = request->slot;
    return shard_.output.send(request->reply_to.shard, std::move(result));
  }
  // If the partition has seen a later epoch of the producer, it already has this marker.
  const bool is_done = !result.error || result.error->code == ErrorCode::kInvalidProducerEpoch;
  const auto& [node, message] = std::get<CoordinatorRequest>(marker.request);
  shard_.output.replica_messages.emplace_back(node, message.reply(MarkerWritten{is_done}));
}

}  // namespace millrace::broker
