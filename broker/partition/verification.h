#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/partition/messages.h"

namespace millrace::broker {

/// The transactional batches of one partition that wait until their coordinator confirms that the
/// partition belongs to the transaction (KIP-890). Without that, a batch that was delayed past the
/// abort would open a transaction that nobody ends. Owned by the LeaderRole.
///
/// Invariants:
///  1. A producer's batches leave in the order of their arrival.
///  2. One question is under way for each producer that has any: about the epoch of its first one.
class TransactionVerification {
 public:
  /// What to ask the coordinator of the claim.
  struct Question {
    SessionNumber number;
    TransactionClaim claim;
    kafka::ProducerIdAndEpoch producer;
  };

  [[nodiscard]] bool has_parked(ProducerId producer) const { return lines_.contains(producer); }
  [[nodiscard]] bool has_room() const;
  /// Requires: the batch has a claim.
  void park(AppendRequest batch, MonotonicTime now);
  /// Answers to what was asked about this producer so far do not count.
  void ask_again(ProducerId producer);

  /// The batches that the answer to this question is about; none when it does not count.
  std::vector<AppendRequest> take_answered(SessionNumber number, MonotonicTime now);
  /// The batches that have had no answer by `now`.
  std::vector<AppendRequest> take_expired(MonotonicTime now);
  std::vector<Question> take_questions() { return std::exchange(questions_, {}); }

  /// A producer that the log does not know may begin with any sequence. When its first batch was
  /// refused, the next one, which is under way, must not take its place.
  void note_refused(const kafka::BatchHeader& header, MonotonicTime now);
  [[nodiscard]] bool overtakes_refused(const kafka::BatchHeader& header) const;

  [[nodiscard]] bool empty() const { return lines_.empty() && refused_.empty(); }

 private:
  struct Line {
    std::vector<AppendRequest> parked;
    SessionNumber question;
    MonotonicTime deadline;
  };
  struct Refused {
    ProducerEpoch epoch;
    Sequence sequence;
    MonotonicTime until;
  };

  void ask(Line& line);

  std::map<ProducerId, Line> lines_;
  std::map<ProducerId, Refused> refused_;
  std::size_t parked_bytes_ = 0;
  std::uint64_t last_question_ = 0;
  std::vector<Question> questions_;
};

}  // namespace millrace::broker
