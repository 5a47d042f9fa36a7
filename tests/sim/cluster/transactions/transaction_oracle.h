#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace millrace::sim {

/// Numbers the transactions of all producers in the order in which they began.
using TransactionNumber = std::int64_t;

/// What a reader with read_committed has seen of one partition, from its start.
struct CommittedView {
  std::set<TransactionNumber> transactions;
  std::map<int, TransactionNumber> last_of_producer;  // from the key that each producer overwrites
};

/// Records the producers' requests and responses, and checks what consumers see against them: T2 to
/// T10 of docs/invariants.md.
class TransactionOracle {
 public:
  explicit TransactionOracle(std::function<void(const std::string&)> violate)
      : violate_(std::move(violate)) {}

  TransactionNumber begin(int producer);
  void on_stored(TransactionNumber number, PartitionIndex partition);
  void on_commit_sent(TransactionNumber number) { at(number).fate = Fate::kUnknown; }
  void on_committed(TransactionNumber number);
  /// The producer will never try to commit this transaction again.
  void on_given_up(TransactionNumber number);

  /// A client saw a record or the offset of this transaction as committed.
  void on_seen(TransactionNumber number);
  /// The stable offset of the producer's group, which is the number of a transaction.
  void on_offset(int producer, Offset offset);
  /// The final check, when no transaction is open. `views` is indexed by partition.
  void check_all(const std::vector<CommittedView>& views);

  [[nodiscard]] std::uint64_t commits() const { return commits_; }
  void violate(const std::string& what) const { violate_(what); }

 private:
  enum class Fate { kOpen, kUnknown, kCommitted, kAborted };
  struct Known {
    int producer;
    Fate fate = Fate::kOpen;
    std::set<PartitionIndex> stored{};
  };

  Known& at(TransactionNumber number) { return known_.at(static_cast<std::size_t>(number)); }

  std::function<void(const std::string&)> violate_;
  std::vector<Known> known_;
  std::map<int, TransactionNumber> last_committed_;  // by producer
  std::uint64_t commits_ = 0;
};

}  // namespace millrace::sim
