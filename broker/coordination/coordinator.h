#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/coordination/log_records.h"
#include "broker/partition/transaction_claim.h"

namespace millrace::broker {

/// Records that a coordinator stores in one batch, so that all of them are committed or none.
struct CoordinatorAppend {
  std::uint64_t number = 0;  // comes back in Coordinator::on_append_done()
  std::vector<KeyedRecord> records;
  std::size_t bytes_before = 0;  // the size of earlier appends whose outcome is still unknown
  /// If set, the records take effect only when this transaction commits.
  std::optional<TransactionalWrite> transaction{};
};

/// The state machine of one partition of an internal topic, on the node that leads the partition. A
/// CoordinatorRuntime creates it empty, replays the log into it, and destroys it when the leader
/// epoch ends. If loading has to start again, the runtime replaces it with a new one.
class Coordinator {
 public:
  virtual ~Coordinator() = default;

  /// Starts loading. The implementation has to call CoordinatorLog::load_from(), at once or after
  /// reading its snapshot.
  virtual void begin_loading() = 0;
  /// Applies the log's next batch, skipping its records below offset `from`. If this call returns
  /// an error, loading starts again.
  virtual Status replay(const kafka::BatchHeader& header, ByteView batch, Offset from) = 0;
  /// Called when all committed records have been replayed. The coordinator serves requests from now
  /// on.
  virtual void on_loaded() = 0;
  /// Reports the outcome of the CoordinatorAppend with this `number`. Without an error, its records
  /// are committed. With an error, the records are not committed, and will not be while this node
  /// is the coordinator.
  virtual void on_append_done(std::uint64_t number, const std::optional<Error>& error) = 0;
  /// Runs the coordinator's timers. Called only after on_loaded().
  virtual void on_tick() = 0;
  /// Called when the leader epoch has ended. The coordinator has to fail all its pending requests.
  virtual void resign() = 0;
};

}  // namespace millrace::broker
