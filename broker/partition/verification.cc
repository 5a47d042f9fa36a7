#include "broker/partition/verification.h"

#include <algorithm>
#include <iterator>

#include "broker/limits.h"

namespace millrace::broker {

bool TransactionVerification::has_room() const {
  return queued_bytes_ < kUnverifiedBytesMax;
}

void TransactionVerification::issue_request(ProducerQueue& queue) {
  const AppendRequest& first = queue.batches.front();
  queue.request_number = SessionNumber(++last_request_);
  requests_.push_back({queue.request_number,
                       *first.transaction,
                       {first.batch.header.producer_id, first.batch.header.producer_epoch}});
}

void TransactionVerification::enqueue(AppendRequest batch, MonotonicTime now) {
  ProducerQueue& queue = queues_[batch.batch.header.producer_id];
  queued_bytes_ += batch.batch.bytes.size();
  queue.batches.push_back(std::move(batch));
  if (queue.batches.size() > 1) return;
  queue.deadline = now + kVerificationTimeMax;
  issue_request(queue);
}

void TransactionVerification::restart_verification(ProducerId producer) {
  if (const auto found = queues_.find(producer); found != queues_.end())
    issue_request(found->second);
}

std::vector<AppendRequest> TransactionVerification::take_batches_for(SessionNumber number,
                                                                     MonotonicTime now) {
  const auto found = std::ranges::find(queues_, number,
                                       [](const auto& each) { return each.second.request_number; });
  if (found == queues_.end()) return {};
  auto& batches = found->second.batches;
  const ProducerEpoch epoch = batches.front().batch.header.producer_epoch;
  const auto others = std::ranges::find_if(batches, [&](const AppendRequest& each) {
    return each.batch.header.producer_epoch != epoch;
  });
  std::vector<AppendRequest> answered(std::make_move_iterator(batches.begin()),
                                      std::make_move_iterator(others));
  batches.erase(batches.begin(), others);
  for (const AppendRequest& each : answered) queued_bytes_ -= each.batch.bytes.size();
  if (batches.empty()) {
    queues_.erase(found);
  } else {
    found->second.deadline = now + kVerificationTimeMax;
    issue_request(found->second);
  }
  return answered;
}

std::vector<AppendRequest> TransactionVerification::take_expired(MonotonicTime now) {
  std::erase_if(rejected_, [&](const auto& each) { return each.second.until <= now; });
  std::vector<AppendRequest> expired;
  for (auto at = queues_.begin(); at != queues_.end();) {
    const bool is_expired = at->second.deadline <= now;
    if (is_expired) std::ranges::move(at->second.batches, std::back_inserter(expired));
    at = is_expired ? queues_.erase(at) : std::next(at);
  }
  for (const AppendRequest& each : expired) queued_bytes_ -= each.batch.bytes.size();
  return expired;
}

void TransactionVerification::record_rejected(const kafka::BatchHeader& header, MonotonicTime now) {
  if (overtakes_rejected(header)) return;
  rejected_[header.producer_id] = {header.producer_epoch, header.base_sequence,
                                   now + kRefusedSequenceMemory};
}

bool TransactionVerification::overtakes_rejected(const kafka::BatchHeader& header) const {
  const auto found = rejected_.find(header.producer_id);
  return found != rejected_.end() && found->second.epoch == header.producer_epoch &&
         found->second.sequence < header.base_sequence;
}

}  // namespace millrace::broker
