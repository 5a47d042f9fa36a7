#include "node/console/records/scan_workers.h"

#include <fmt/format.h>

#include "base/utf8.h"
#include "broker/topic_traits.h"
#include "node/console/records/leader_scan.h"
#include "node/loops/threads.h"

namespace millrace::node {

namespace {

/// A decompressed batch may take one of so many parts of the node's memory.
constexpr std::uint64_t kMemoryPartsForBatch = 32;
constexpr std::chrono::milliseconds kDecodeCallTime{500};

/// Charges a scan's bytes and the CPU time of its thread to the principal.
class ScanQuota {
 public:
  ScanQuota(ClientQuotas& quotas, const std::string& principal, const Clock& clock)
      : clock_(clock),
        account_(quotas.open_account(
            as_utf8(principal.substr(principal.find(':') + 1, controller::kQuotaNameBytesMax + 1)),
            kConsoleClientId, clock.now())) {}

  Duration charge(std::size_t bytes) {
    const double before = std::exchange(cpu_seconds_, cpu_seconds_of_this_thread());
    // The time for the offset lookups is charged, but does not itself stop the first read.
    const Duration earlier_debt = spend(QuotaKey::kRequestPercentage, 0);
    spend(QuotaKey::kRequestPercentage, 100 * (cpu_seconds_ - before));
    return std::max(earlier_debt, spend(QuotaKey::kConsumerByteRate, static_cast<double>(bytes)));
  }

  /// The child process does the work, so the time of the call counts.
  void charge_decoding(Duration time) {
    spend(QuotaKey::kRequestPercentage, 100 * std::chrono::duration<double>(time).count());
  }

 private:
  Duration spend(QuotaKey key, double amount) {
    account_.counters->used[key].fetch_add(amount, std::memory_order_relaxed);
    return account_.buckets[key] ? account_.buckets[key]->spend(amount, clock_.now()) : Duration(0);
  }

  const Clock& clock_;
  const ClientAccount account_;
  double cpu_seconds_ = cpu_seconds_of_this_thread();
};

}  // namespace

ScanWorkers::ScanWorkers(Context context) : context_(std::move(context)) {
  if (!context_.registry) return;
  inspect::RegistryOptions registry = *context_.registry;
  registry.is_cancelled = [this] { return is_stopping_.load(); };
  auto decoder = inspect::RecordDecoder::create(std::move(registry));
  CHECK(decoder.has_value());
  decoder_ = std::move(*decoder);
}

ScanWorkers::~ScanWorkers() {
  is_stopping_ = true;
  threads_.stop();
}

void ScanWorkers::scan(ScanRequest request, Done done) {
  if (queued_ >= kQueuedScansMax)
    return std::move(done)(
        fail(ErrorCode::kLimitReached, fmt::format("it is busy with {} other reads", queued_)));
  ++queued_;
  threads_.post([this, request = std::move(request), done = std::move(done),
                 deadline = context_.clock.now() + kScanTimeout]() mutable {
    context_.loop.post([this, response = run(request, deadline), done = std::move(done)]() mutable {
      --queued_;
      std::move(done)(std::move(response));
    });
  });
}

Result<ScanResponse> ScanWorkers::run(const ScanRequest& request, MonotonicTime deadline) {
  ShardSource source(context_.node, request, context_.clock, deadline);
  ScanQuota quota(context_.quotas, request.principal, context_.clock);
  ScanContext scan{source, context_.clock, std::bind_front(&ScanQuota::charge, &quota)};
  // The records of internal topics begin with a zero byte, but name no schema.
  if (decoder_ && !broker::is_internal_topic(request.topic)) {
    scan.decode = [&](std::span<inspect::Record> records) {
      const MonotonicTime began = context_.clock.now();
      const std::size_t count = decode(records);
      quota.charge_decoding(context_.clock.now() - began);
      return count;
    };
  }
  scan.memory = context_.node.record_memory;
  scan.limits.decompressed_batch_bytes =
      std::min(scan.limits.decompressed_batch_bytes, context_.memory_bytes / kMemoryPartsForBatch);
  Result<ScanResponse> response = scan_partitions(request, scan);
  quota.charge(0);
  return response;
}

std::size_t ScanWorkers::decode(std::span<inspect::Record> records) {
  const MutexLock lock(decoder_mutex_);
  return decoder_->decode(records, std::chrono::steady_clock::now() + kDecodeCallTime);
}

}  // namespace millrace::node
