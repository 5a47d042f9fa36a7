#include "broker/transactions/marker_sender.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

void MarkerSender::add(const std::string& transactional_id, const Transaction& transaction,
                       const controller::MetadataImage& image, MonotonicTime now) {
  if (transaction.partitions.empty()) return done_.push_back(transactional_id);
  const WriteMarker write{
      {transaction.producer, transaction.state == TransactionState::kPrepareCommit, epoch_},
      transaction.has_new_epoch};
  const auto missing = missing_.emplace(transactional_id, transaction.partitions.size()).first;
  for (const auto& [partition, topic] : transaction.partitions)
    send({missing, partition, write, {kMarkerTimeoutMin, kMarkerTimeoutMax}}, image, now);
}

void MarkerSender::send(Marker marker, const controller::MetadataImage& image, MonotonicTime now) {
  const controller::Partition* const state = image.partition(marker.partition);
  if (state == nullptr) return count_done(marker.transaction);  // its topic is deleted
  marker.leader = state->leader;
  marker.leader_epoch = state->leader_epoch;
  marker.resend_at = now + marker.timeout.next();
  const SessionNumber number(++last_number_);
  if (marker.leader != kNoNode) {
    messages_.emplace_back(marker.leader, TransactionMessage{marker.partition, marker.leader_epoch,
                                                             number, id_, epoch_, marker.write});
  }
  sent_.emplace(number, marker);
}

void MarkerSender::count_done(Missing::iterator transaction) {
  if (--transaction->second == 0) done_.push_back(std::move(missing_.extract(transaction).key()));
}

void MarkerSender::on_response(SessionNumber number, const MarkerWritten& answer,
                               MonotonicTime now) {
  const auto found = sent_.find(number);
  if (found == sent_.end()) return;
  if (answer.is_done) {
    count_done(found->second.transaction);
    sent_.erase(found);
  } else {
    found->second.resend_at = now + kTransactionRetry;
  }
}

void MarkerSender::on_stream_changed(NodeId node) {
  for (auto& [number, marker] : sent_) {
    if (marker.leader == node) marker.resend_at = {};
  }
}

void MarkerSender::resend(const controller::MetadataImage& image, MonotonicTime now) {
  std::vector<Marker> again;
  std::erase_if(sent_, [&](const auto& each) {
    const Marker& marker = each.second;
    const controller::Partition* const state = image.partition(marker.partition);
    const bool is_due =
        marker.resend_at <= now || state == nullptr || state->leader_epoch != marker.leader_epoch;
    if (is_due) again.push_back(marker);
    return is_due;
  });
  for (const Marker& marker : again) send(marker, image, now);
}

}  // namespace millrace::broker
