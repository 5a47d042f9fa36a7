#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/coordinator.h"
#include "broker/limits.h"
#include "broker/ports.h"
#include "broker/transactions/messages.h"
#include "broker/transactions/transaction.h"

namespace millrace::broker {

/// The transactional ids of one partition of __transaction_state, while this node leads it. The
/// class does no I/O: its owner, the ActiveTransactionCoordinator, stores the records from
/// take_appends(), and writes the markers for the ids from take_ending().
///
/// A request waits while a change of its id is in flight, whereas Kafka makes the client retry. The
/// partitions that several waiting requests add go into one record.
///
/// Invariants:
///  1. An id has at most one append in flight, and its state changes when that is committed.
///  2. Requests about one id are decided in the order of their arrival, and get one response.
///  3. At the limit on the number of ids, a new id evicts the ids that have been idle longest. An
///     id with an open or ending transaction, or with a request in flight, is never evicted.
class TransactionCoordinator {
 public:
  using Answer = absl::AnyInvocable<void(const TransactionOutcome&)>;

  /// `id_expiry`: transactional.id.expiration.ms.
  explicit TransactionCoordinator(Duration id_expiry, std::size_t ids_max = kTransactionalIdsMax)
      : id_expiry_(id_expiry), ids_max_(ids_max) {}

  void begin(Now now) { now_ = now; }

  /// Applies one record of the partition, in log order, before on_loaded(). Errors: kMalformed.
  Status replay(ByteView key, std::optional<ByteView> value);
  /// Called when replay is complete. Each ongoing transaction keeps its remaining timeout, and the
  /// markers of ending transactions are sent again.
  void on_loaded();

  /// Handles a request about transactional id `id`. `connection` is set only for a client that does
  /// not bump its producer epoch with each transaction. The coordinator uses `connection` to detect
  /// a delayed request from an older connection.
  void on_request(const std::string& id, TransactionRequest request,
                  std::optional<ConnectionId> connection, Answer answer);
  /// See Coordinator::on_append_done().
  void on_outcome(std::uint64_t number, bool is_committed);
  /// Called when all markers of the id's ending transaction are committed. The coordinator stores
  /// CompleteCommit or CompleteAbort when the next request about the id arrives, or after
  /// kTransactionCompletionDelay.
  void on_markers_written(const std::string& id);
  void on_tick();
  /// Fails all waiting requests, because this node is no longer the coordinator.
  void resign();

  /// Returns the committed state; null for an unknown id.
  [[nodiscard]] const Transaction* find(const std::string& id) const;
  /// Returns the state for DescribeTransactions. Here and in list(), a transaction whose markers
  /// are all committed is shown as complete.
  [[nodiscard]] std::optional<Transaction> describe(const std::string& id) const;
  void list(std::vector<ListedTransaction>& into) const;
  [[nodiscard]] std::size_t id_count() const { return entries_.size(); }
  [[nodiscard]] std::size_t ids_max() const { return ids_max_; }
  [[nodiscard]] std::size_t id_bytes_max() const {
    return std::max(kTransactionalIdBytesMax,
                    kTransactionalIdsBytesMax * ids_max_ / kTransactionalIdsMax);
  }
  /// Returns how full the coordinator is, from 0 to 1: the number of transactional ids or their
  /// total size, whichever is closer to its limit.
  [[nodiscard]] double used_ratio() const;
  /// Returns how many ids were evicted since the last call.
  std::uint64_t take_eviction_count() { return std::exchange(evictions_, 0); }

  std::vector<CoordinatorAppend> take_appends() { return std::exchange(appends_, {}); }
  /// Returns the transactional ids whose markers the caller has to send now.
  std::vector<std::string> take_ending() { return std::exchange(ending_, {}); }

 private:
  struct Request {
    TransactionRequest body;
    std::optional<ConnectionId> connection;
    Answer answer;
    MonotonicTime deadline;
  };
  struct Storing {
    std::optional<Transaction> next;  // not set: the id expires
    std::vector<Answer> waiting;
    MonotonicTime deadline;  // of the requests in `waiting`
    std::size_t bytes = 0;
  };
  struct Entry {
    std::optional<Transaction> stored;
    std::optional<Storing> storing;
    std::list<Request> queue;
    /// The id's next deadline: an ongoing transaction times out, an ending transaction is stored as
    /// complete, and in any other state the id expires.
    MonotonicTime due = MonotonicTime::max();
    ConnectionId last_adding{0};           // the connection of the last AddPartitions
    kafka::ProducerIdAndEpoch last_adder;  // the producer of the last AddPartitions

    /// Whether the transaction is ending and all its markers are committed. An ending transaction
    /// has no `due` time while markers are outstanding. Requires: `stored` is set.
    [[nodiscard]] bool has_all_markers() const {
      return stored->is_ending() && due != MonotonicTime::max();
    }
  };
  using Entries = std::map<std::string, Entry>;

  /// Handles the id's deadline and queued requests until the id has to wait for an append or for
  /// markers. Erases the entry if it has no stored transaction and nothing is pending.
  void advance(Entries::iterator at);
  /// Evicts idle transactional ids until a new id of `id_bytes` bytes fits. Returns false if too
  /// few ids are idle.
  bool make_room(std::size_t id_bytes);
  void note_if_idle(const std::string& id, const Entry& entry);
  void decide_next(const std::string& id, Entry& entry);
  [[nodiscard]] static bool is_late(Entry& entry, const Request& request);
  void store(const std::string& id, Entry& entry, std::optional<Transaction> next,
             std::vector<Answer> waiting);
  void enter_state(const std::string& id, Entry& entry);
  void set_due(const std::string& id, Entry& entry, MonotonicTime due);
  [[nodiscard]] MonotonicTime end_of(Duration period, TimestampMs since) const;
  static void refuse_waiting(Entry& entry, MonotonicTime until, kafka::KafkaError queued,
                             kafka::KafkaError undecided);

  const Duration id_expiry_;
  const std::size_t ids_max_;
  Now now_{};
  Entries entries_;
  std::size_t id_bytes_ = 0;  // the total length of the keys of entries_
  std::set<std::pair<MonotonicTime, std::string>> due_;
  /// Ids with no open transaction and no append in flight, by their last change. The views point to
  /// the keys of entries_.
  std::set<std::pair<TimestampMs, std::string_view>> idle_;
  std::size_t leaving_ids_ = 0;  // the ids whose tombstones are in flight, and their bytes
  std::size_t leaving_id_bytes_ = 0;
  std::uint64_t evictions_ = 0;
  std::set<std::string> busy_;                      // ids for which requests may wait
  std::map<std::uint64_t, std::string> undecided_;  // by the number of the append
  std::size_t undecided_bytes_ = 0;
  std::uint64_t last_append_ = 0;
  std::vector<CoordinatorAppend> appends_;
  std::vector<std::string> ending_;
};

}  // namespace millrace::broker
