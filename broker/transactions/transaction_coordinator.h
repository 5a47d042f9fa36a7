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
#include "broker/ports.h"
#include "broker/transactions/messages.h"
#include "broker/transactions/transaction.h"

namespace millrace::broker {

/// The transactional ids of one partition of __transaction_state, while this node leads it. A core:
/// whoever takes its appends stores them, and whoever takes its ending transactions writes their
/// markers. Owned by the ActiveTransactionCoordinator.
///
/// A request that meets a change under way waits for it, where Kafka tells the client to try again
/// later; the partitions that several waiting requests add go into one record.
///
/// Invariants:
///  1. An id has at most one append under way, and its state changes when that is committed.
///  2. Requests about one id are decided in the order of their arrival, and answered once.
///  3. At the limit of ids a new one evicts those that have been idle longest. An id with an open
///     or ending transaction, or with a request under way, is never evicted.
class TransactionCoordinator {
 public:
  using Answer = absl::AnyInvocable<void(const TransactionOutcome&)>;

  /// `id_expiry`: transactional.id.expiration.ms.
  explicit TransactionCoordinator(Duration id_expiry) : id_expiry_(id_expiry) {}

  void begin(Now now) { now_ = now; }

  /// One record of the partition, in order, before on_loaded(). Errors: kMalformed.
  Status replay(ByteView key, std::optional<ByteView> value);
  /// Ongoing transactions get what is left of their timeouts, and ending ones their markers again.
  void on_loaded();

  /// `connection`: the client's, where all its transactions share an epoch.
  void on_request(const std::string& id, TransactionRequest request,
                  std::optional<ConnectionId> connection, Answer answer);
  /// See Coordinator::on_append_done().
  void on_outcome(std::uint64_t number, bool is_committed);
  /// All markers of the ending transaction are committed. Its completion is stored with the next
  /// request about the id, or after kTransactionCompletionDelay.
  void on_markers_written(const std::string& id);
  void on_tick();
  /// Another node coordinates these ids now.
  void resign();

  /// What is committed; null for an unknown id.
  [[nodiscard]] const Transaction* find(const std::string& id) const;
  /// For operators, here and in list(): with all its markers written a transaction is complete.
  [[nodiscard]] std::optional<Transaction> describe(const std::string& id) const;
  void list(std::vector<ListedTransaction>& into) const;
  [[nodiscard]] std::size_t id_count() const { return entries_.size(); }
  /// The share of the limit on ids, or on their bytes, that is used.
  [[nodiscard]] double used_ratio() const;
  /// How many ids were evicted since the last call.
  std::uint64_t take_eviction_count() { return std::exchange(evictions_, 0); }

  std::vector<CoordinatorAppend> take_appends() { return std::exchange(appends_, {}); }
  /// The ids whose transactions need their markers now.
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
    MonotonicTime deadline;  // of those who wait
    std::size_t bytes = 0;
  };
  struct Entry {
    std::optional<Transaction> stored;
    std::optional<Storing> storing;
    std::list<Request> queue;
    /// When it times out, is completed or expires, by its state.
    MonotonicTime due = MonotonicTime::max();
    ConnectionId last_adding{0};           // the connection that added partitions last, ...
    kafka::ProducerIdAndEpoch last_adder;  // ... and its producer

    /// An ending transaction is due at no time until then. Requires: `stored`.
    [[nodiscard]] bool has_all_markers() const {
      return stored->is_ending() && due != MonotonicTime::max();
    }
  };
  using Entries = std::map<std::string, Entry>;

  /// Does what the id can do now, and forgets it if nothing is known of it.
  void advance(Entries::iterator at);
  /// Evicts idle ids until a new one of that length fits. False if too few are idle.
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
  Now now_{};
  Entries entries_;
  std::size_t id_bytes_ = 0;  // of its keys
  std::set<std::pair<MonotonicTime, std::string>> due_;
  /// Ids without a transaction or an append under way, by their last change; views of the keys.
  std::set<std::pair<TimestampMs, std::string_view>> idle_;
  std::size_t leaving_ids_ = 0;  // whose tombstones are under way, and their bytes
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
