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
/// See docs/decisions/0050-quiet-partitions-share-objects.md.
constexpr double kQuietUploadBytesMax = 2 << 20;
constexpr double kMergeSeconds = 3 * 3600;
constexpr double kMergedUploadsMax = 64;
constexpr double kSharedObjectsPerIntervalMin = 24;  // two for each of twelve shards
constexpr double kSweepSeconds = 6 * 3600;
constexpr double kObjectsPerPage = 64;
constexpr double kObjectsPerListing = 1000;
constexpr double kGarbageSeconds = 4.5 * 86'400;

/// The rates of the uploads of all partitions.
struct UploadRates {
  double puts = 0;
  double gets = 0;
  double objects = 0;  // data objects that stay until their records expire
};

UploadRates upload_rates(double bytes_per_second, double partitions, double interval) {
  const double upload_bytes = bytes_per_second * interval / partitions;
  const double uploads = partitions * std::ceil(upload_bytes / kDataObjectBytes) / interval;
  // Each upload reads the previous manifest, unless that is still cached.
  if (upload_bytes > kQuietUploadBytesMax) return {kPutsPerUpload * uploads, uploads, uploads};
  const double merges = uploads / std::min({kMergeSeconds / interval, kMergedUploadsMax,
                                            kDataObjectBytes / upload_bytes});
  const double shared = std::max(std::min(partitions, kSharedObjectsPerIntervalMin) / interval,
                                 bytes_per_second / kDataObjectBytes);
  // A merge reads each upload again.
  return {shared + kPutsPerUpload * merges, 2 * uploads + merges, merges};
}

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
  const UploadRates uploads = upload_rates(rate, partitions, interval);
  // A sweep lists the store, and reads two manifests of each partition and, twice, all pages. A
  // listing costs as much as a PUT.
  const double objects = uploads.objects * load.retained_bytes / rate;
  tier.puts_per_second = uploads.puts + (objects + uploads.puts * kGarbageSeconds) /
                                            kObjectsPerListing / kSweepSeconds;
  tier.gets_per_second =
      uploads.gets + 2 * (2 * partitions + objects / kObjectsPerPage) / kSweepSeconds;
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
  // A reader gets the footer of each object, and then its blocks.
  tier.gets_per_second +=
      tier.remote_groups * (uploads.objects + std::max(rate / kBytesPerGet, uploads.objects));
  return tier;
}

}  // namespace millrace::cli
