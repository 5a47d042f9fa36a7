#pragma once

#include <atomic>
#include <memory>

#include "inspect/record_decoder.h"
#include "node/console/records/shard_source.h"
#include "node/loops/io_pool.h"
#include "node/quota/client_quotas.h"

namespace millrace::node {

inline constexpr std::size_t kScanThreads = 2;
/// Scans that run or wait on one node.
inline constexpr std::size_t kQueuedScansMax = 16;

/// Runs the scans of the partitions that this node leads, on threads of its own. Owned by the
/// Console, and called on the HTTP loop. It has to be destroyed after that loop has stopped and
/// before the shards' loops stop.
class ScanWorkers {
 public:
  using Done = absl::AnyInvocable<void(Result<ScanResponse>) &&>;
  /// The references outlive the workers.
  struct Context {
    Executor& loop;
    const Clock& clock;
    ShardSource::Node node;
    ClientQuotas& quotas;
    std::uint64_t memory_bytes;                        // the node's limit
    std::optional<inspect::RegistryOptions> registry;  // has been checked
  };

  explicit ScanWorkers(Context context);
  ~ScanWorkers();

  /// Calls `done` on the loop; at once with kLimitReached.
  void scan(ScanRequest request, Done done);

 private:
  Result<ScanResponse> run(const ScanRequest& request, MonotonicTime deadline);
  std::size_t decode(std::span<inspect::Record> records);

  const Context context_;
  std::size_t queued_ = 0;
  std::atomic<bool> is_stopping_ = false;
  Mutex decoder_mutex_;                              // the threads share one child process
  std::unique_ptr<inspect::RecordDecoder> decoder_;  // null without a registry
  IoPool threads_{"records", kScanThreads};
};

}  // namespace millrace::node
