#include "cli/capacity/tier_load.h"

#include <algorithm>
#include <cmath>

namespace millrace::cli {

namespace {

constexpr double kDataObjectBytes = 32 << 20;
constexpr double kBytesPerGet = 8 << 20;
/// The default of millrace.tier.upload.interval.ms and millrace.backup.interval.ms.
constexpr double kUploadIntervalSeconds = 300;
/// A data object and a manifest.
constexpr double kPutsPerUpload = 2;

}  // namespace

TierLoad tier_load(const Workload& load) {
  TierLoad tier{.local_bytes = load.retained_bytes, .rebuild_bytes = load.retained_bytes};
  if (!load.is_tiered) return tier;
  const double rate = load.bytes_per_second;
  const bool has_local_retention = load.local_retention_seconds > 0;
  const double interval = has_local_retention
                              ? std::min(load.local_retention_seconds, kUploadIntervalSeconds)
                              : kUploadIntervalSeconds;
  const double partitions = std::max(static_cast<double>(load.partitions), 1.0);
  const double uploads_per_interval =
      partitions * std::ceil(rate * interval / partitions / kDataObjectBytes);
  tier.puts_per_second = kPutsPerUpload * uploads_per_interval / interval;
  // Like replication, the bucket applies zstd to the batches that are not compressed yet.
  tier.bucket_bytes =
      (load.retained_bytes + rate * kExpiredRecordDays * 86'400) / load.replication_compression;

  const double local_seconds = load.local_retention_seconds + interval;
  const double local_bytes =
      rate * local_seconds + (load.peak_bytes_per_second - rate) * std::min(local_seconds, 3600.0);
  if (!has_local_retention || local_bytes >= load.retained_bytes) return tier;
  tier.local_bytes = local_bytes;
  // A new replica starts at the end of the uploaded records only if the leader has deleted some.
  tier.rebuild_bytes = rate * interval;
  if (load.partitions > 0)
    tier.rebuild_bytes = std::min(tier.rebuild_bytes, partitions * kDataObjectBytes);
  tier.remote_groups = load.cold_groups;
  tier.gets_per_second =
      tier.remote_groups * std::max(rate / kBytesPerGet, uploads_per_interval / interval);
  return tier;
}

}  // namespace millrace::cli
