#include "node/replication/read_deferral.h"

#include <algorithm>

namespace millrace::node {

void ReadDeferral::on_sending(ReplicaFrame& frame) {
  for (const broker::ReplicaMessage& message : frame.messages) {
    const auto* const data = std::get_if<broker::ReplicaData>(&message);
    if (data == nullptr || data->batches.empty()) continue;
    const bool is_turn = bytes_in_flight_ == 0 && data->batches.size() <= kLoneBytesMax &&
                         data->data_class == broker::DataClass::kInSync;
    bytes_in_flight_ += data->batches.size();
    turns_ = is_turn ? std::min(turns_ + 1, kTurnsMin) : 0;
    frame.is_lone = turns_ == kTurnsMin;
    lone_ = frame.is_lone ? std::optional(LoneAppend{data->id, data->from}) : std::nullopt;
  }
}

bool ReadDeferral::on_received(const ReplicaFrame& frame, MonotonicTime now) {
  bool may_wait = frame.is_lone;
  for (const broker::ReplicaMessage& message : frame.messages) {
    if (const auto* const ack = std::get_if<broker::ReplicaAck>(&message)) {
      bytes_in_flight_ -= std::min(bytes_in_flight_, ack->taken_bytes);
      if (!lone_ || ack->id != lone_->id || ack->acked_end <= lone_->from) continue;
      lone_.reset();
      may_wait = true;
    } else if (std::holds_alternative<broker::TransactionMessage>(message) ||
               std::holds_alternative<broker::ShareMessage>(message)) {
      reads_at_once_until_ = now + kAfterAwaitedMessage;
    }
  }
  return may_wait && now >= reads_at_once_until_;
}

void ReadDeferral::on_metadata(MonotonicTime now) {
  reads_at_once_until_ = std::max(reads_at_once_until_, now + kAfterMetadata);
}

}  // namespace millrace::node
