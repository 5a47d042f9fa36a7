#include "broker/partition/verification.h"

#include <algorithm>
#include <iterator>

#include "broker/limits.h"

namespace millrace::broker {

bool TransactionVerification::has_room() const {
  return parked_bytes_ < kUnverifiedBytesMax;
}

void TransactionVerification::ask(Line& line) {
  const AppendRequest& first = line.parked.front();
  line.question = SessionNumber(++last_question_);
  questions_.push_back({line.question,
                        *first.transaction,
                        {first.batch.header.producer_id, first.batch.header.producer_epoch}});
}

void TransactionVerification::park(AppendRequest batch, MonotonicTime now) {
  Line& line = lines_[batch.batch.header.producer_id];
  parked_bytes_ += batch.batch.bytes.size();
  line.parked.push_back(std::move(batch));
  if (line.parked.size() > 1) return;
  line.deadline = now + kVerificationTimeMax;
  ask(line);
}

void TransactionVerification::ask_again(ProducerId producer) {
  if (const auto found = lines_.find(producer); found != lines_.end()) ask(found->second);
}

std::vector<AppendRequest> TransactionVerification::take_answered(SessionNumber number,
                                                                  MonotonicTime now) {
  const auto found =
      std::ranges::find(lines_, number, [](const auto& each) { return each.second.question; });
  if (found == lines_.end()) return {};
  auto& parked = found->second.parked;
  const ProducerEpoch epoch = parked.front().batch.header.producer_epoch;
  const auto others = std::ranges::find_if(
      parked, [&](const AppendRequest& each) { return each.batch.header.producer_epoch != epoch; });
  std::vector<AppendRequest> answered(std::make_move_iterator(parked.begin()),
                                      std::make_move_iterator(others));
  parked.erase(parked.begin(), others);
  for (const AppendRequest& each : answered) parked_bytes_ -= each.batch.bytes.size();
  if (parked.empty()) {
    lines_.erase(found);
  } else {
    found->second.deadline = now + kVerificationTimeMax;
    ask(found->second);
  }
  return answered;
}

std::vector<AppendRequest> TransactionVerification::take_expired(MonotonicTime now) {
  std::erase_if(refused_, [&](const auto& each) { return each.second.until <= now; });
  std::vector<AppendRequest> expired;
  for (auto at = lines_.begin(); at != lines_.end();) {
    const bool is_expired = at->second.deadline <= now;
    if (is_expired) std::ranges::move(at->second.parked, std::back_inserter(expired));
    at = is_expired ? lines_.erase(at) : std::next(at);
  }
  for (const AppendRequest& each : expired) parked_bytes_ -= each.batch.bytes.size();
  return expired;
}

void TransactionVerification::note_refused(const kafka::BatchHeader& header, MonotonicTime now) {
  if (overtakes_refused(header)) return;
  refused_[header.producer_id] = {header.producer_epoch, header.base_sequence,
                                  now + kRefusedSequenceMemory};
}

bool TransactionVerification::overtakes_refused(const kafka::BatchHeader& header) const {
  const auto found = refused_.find(header.producer_id);
  return found != refused_.end() && found->second.epoch == header.producer_epoch &&
         found->second.sequence < header.base_sequence;
}

}  // namespace millrace::broker
