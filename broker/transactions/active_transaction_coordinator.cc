#include "broker/transactions/active_transaction_coordinator.h"

#include <fmt/format.h>

#include "broker/limits.h"

namespace millrace::broker {

TransactionCoordinator& ActiveTransactionCoordinator::begin_event() {
  transactions_.begin(shard_.now);
  return transactions_;
}

void ActiveTransactionCoordinator::flush() {
  for (const std::string& id : transactions_.take_ending())
    markers_.add(id, *transactions_.find(id), shard_.metadata.image(), shard_.now.mono);
  for (const std::string& id : markers_.take_done()) transactions_.on_markers_written(id);
  for (const auto& append : transactions_.take_appends()) log_.append(append);
  for (auto& [leader, marker] : markers_.take_messages())
    shard_.output.replica_messages.emplace_back(leader, std::move(marker));
  evicted_ids_ += transactions_.take_eviction_count();
  if (transactions_.used_ratio() >= kTransactionalIdsWarningRatio &&
      !std::exchange(has_warned_of_id_limit_, true)) {
    log_.warn(
        "transactional ids are near their limit, at which those idle longest are evicted: reuse "
        "ids, or lower transactional.id.expiration.ms",
        fmt::format("{} ids; the limit is {}, or {} bytes of names", transactions_.id_count(),
                    transactions_.ids_max(), transactions_.id_bytes_max()));
  }
}

/// Skips records that cannot be decoded, so that a single bad record does not make all
/// transactional ids in the partition unavailable.
Status ActiveTransactionCoordinator::replay(const kafka::BatchHeader& header, ByteView batch,
                                            Offset from) {
  return visit_records(header, batch, from, [&](ByteView key, std::optional<ByteView> value) {
    static_cast<void>(transactions_.replay(key, value));
  });
}

void ActiveTransactionCoordinator::on_loaded() {
  begin_event().on_loaded();
  flush();
}

void ActiveTransactionCoordinator::on_append_done(std::uint64_t number,
                                                  const std::optional<Error>& error) {
  begin_event().on_outcome(number, !error);
  flush();
}

void ActiveTransactionCoordinator::on_tick() {
  begin_event().on_tick();
  markers_.resend(shard_.metadata.image(), shard_.now.mono);
  flush();
}

void ActiveTransactionCoordinator::resign() {
  begin_event().resign();
}

void ActiveTransactionCoordinator::on_request(const std::string& id, TransactionRequest request,
                                              std::optional<ConnectionId> connection,
                                              TransactionCoordinator::Answer respond) {
  begin_event().on_request(id, std::move(request), connection, std::move(respond));
  flush();
}

void ActiveTransactionCoordinator::on_marker_written(SessionNumber number,
                                                     const MarkerWritten& response) {
  begin_event();
  markers_.on_response(number, response, shard_.now.mono);
  flush();
}

void ActiveTransactionCoordinator::on_metadata() {
  begin_event();
  markers_.resend(shard_.metadata.image(), shard_.now.mono);
  flush();
}

}  // namespace millrace::broker
