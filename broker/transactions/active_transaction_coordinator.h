#pragma once

#include <cstdint>
#include <optional>

#include "broker/coordination/coordinator_log.h"
#include "broker/transactions/marker_sender.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::broker {

/// Runs the TransactionCoordinator of one partition of __transaction_state: it stores the
/// coordinator's records in the log, and sends the markers of ending transactions. Owned by the
/// CoordinatorRuntime, for one leader epoch.
class ActiveTransactionCoordinator final : public Coordinator {
 public:
  /// `id_expiry` is transactional.id.expiration.ms. The coordinator counts the transactional ids
  /// that it evicts in `evicted_ids`. All references outlive the coordinator.
  ActiveTransactionCoordinator(ShardContext& shard, CoordinatorLog& log, Duration id_expiry,
                               std::uint64_t& evicted_ids)
      : shard_(shard),
        log_(log),
        evicted_ids_(evicted_ids),
        transactions_(id_expiry,
                      shard.limits.transactional_ids(shard.partition_count_of(log.id()))),
        markers_(log.id(), log.epoch()) {}

  void begin_loading() override { log_.load_from(StoredEnd()); }
  Status replay(const kafka::BatchHeader& header, ByteView batch, Offset from) override;
  void on_loaded() override;
  void on_append_done(std::uint64_t number, const std::optional<Error>& error) override;
  void on_tick() override;
  void resign() override;

  /// Passes a request about transactional id `id` to TransactionCoordinator::on_request(), and then
  /// appends the resulting records and sends the resulting markers.
  void on_request(const std::string& id, TransactionRequest request,
                  std::optional<ConnectionId> connection, TransactionCoordinator::Answer respond);
  void on_marker_written(SessionNumber number, const MarkerWritten& response);
  void on_metadata();
  void on_reconnected(NodeId node) { markers_.on_stream_changed(node); }

  [[nodiscard]] LeaderEpoch epoch() const { return log_.epoch(); }
  [[nodiscard]] const TransactionCoordinator& transactions() const { return transactions_; }
  [[nodiscard]] std::size_t markers_in_flight() const { return markers_.size(); }

 private:
  /// Returns the coordinator, with its clock set to the time of the current event.
  TransactionCoordinator& begin_event();
  /// Appends the records and sends the markers that the last call to the TransactionCoordinator has
  /// produced.
  void flush();

  ShardContext& shard_;
  CoordinatorLog& log_;
  std::uint64_t& evicted_ids_;
  TransactionCoordinator transactions_;
  MarkerSender markers_;
  bool has_warned_of_id_limit_ = false;
};

}  // namespace millrace::broker
