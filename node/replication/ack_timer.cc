#include "node/replication/ack_timer.h"

namespace millrace::node {

void AckTimer::on_sent(const ReplicaFrame& frame, MonotonicTime now) {
  if (frame.data_class != broker::DataClass::kInSync) return;
  if (sent_ && now - sent_->at < kWaitMax) return;
  for (const auto& message : frame.messages) {
    const auto* const data = std::get_if<broker::ReplicaData>(&message);
    if (data == nullptr || data->batches.empty()) continue;
    sent_ = {data->id, data->session, data->from, now};
    return;
  }
}

std::optional<Duration> AckTimer::on_received(const ReplicaFrame& frame, MonotonicTime now) {
  if (!sent_) return std::nullopt;
  const Sent sent = *sent_;
  for (const auto& message : frame.messages) {
    const auto* const ack = std::get_if<broker::ReplicaAck>(&message);
    if (ack == nullptr || ack->id != sent.id || ack->session != sent.session) continue;
    if (ack->acked_end <= sent.from) continue;
    sent_.reset();
    return now - sent.at;
  }
  return std::nullopt;
}

}  // namespace millrace::node
