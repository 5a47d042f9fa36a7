#include "health/zone_costs.h"

#include <fmt/format.h>

#include <cmath>

namespace millrace::health {
namespace {

/// The share of a topic's bytes that compression removes; half unless replication has measured it.
double compressible_share(const ZoneTraffic& topic) {
  const double input = topic[ZoneBytes::kCompressionInput];
  return input > 0 ? std::max(0.0, topic[ZoneBytes::kCompressionSaving] / input) : 0.5;
}

double saved_by_replication_compression(const ZoneTraffic& topic) {
  return topic[ZoneBytes::kReplicationWithoutCompression] * compressible_share(topic);
}

/// Replication shows how much of a topic is stored uncompressed.
double saved_by_topic_compression(const ZoneTraffic& topic) {
  const double stored = topic[ZoneBytes::kReplication] + topic[ZoneBytes::kCompressionSaving];
  const double plain =
      topic[ZoneBytes::kCompressionInput] + topic[ZoneBytes::kReplicationWithoutCompression];
  if (stored <= 0) return 0;
  return topic[ZoneBytes::kFetch] * plain / stored * compressible_share(topic) +
         saved_by_replication_compression(topic);
}

double saved_by_producer_compression(const ZoneTraffic& topic) {
  return topic[ZoneBytes::kUncompressedProduce] * compressible_share(topic) +
         saved_by_topic_compression(topic);
}

struct SavingSetting {
  const char* setting;
  double (*saved_bytes)(const ZoneTraffic& topic);
  const char* advice;
};

constexpr std::array kSavingSettings{
    SavingSetting{"millrace.client.racks",
                  [](const ZoneTraffic& topic) { return topic[ZoneBytes::kFetchOfKnownClients]; },
                  "Map the consumers' subnets to racks in millrace.client.racks, which works from "
                  "millrace.version 5 on."},
    SavingSetting{
        "client.rack",
        [](const ZoneTraffic& topic) { return topic[ZoneBytes::kFetchOfOtherClients]; },
        "Upgrade the consumers that the subnet map does not redirect, or give them client.rack and "
        "the nodes replica.selector.class; they may then stall when their follower stops or "
        "becomes the leader."},
    SavingSetting{
        "compression.type of producers", saved_by_producer_compression,
        "Set compression.type=zstd in the producers, with a linger.ms that fills their batches."},
    SavingSetting{"compression.type", saved_by_topic_compression,
                  "Set compression.type=zstd on topics whose consumers have that codec; it also "
                  "shrinks their logs."},
    SavingSetting{"millrace.replication.compression", saved_by_replication_compression,
                  "Compress replication: it is off below millrace.version 5, and where "
                  "millrace.replication.compression is never."},
};

}  // namespace

double dollars_per_month(double bytes_per_second, double dollars_per_gb) {
  constexpr double kSecondsPerMonth = 730 * 3600;
  return std::round(bytes_per_second / 1e9 * kSecondsPerMonth * dollars_per_gb * 100) / 100;
}

ZoneTraffic total_traffic(const ZoneTrafficTables& rates) {
  ZoneTraffic total;
  for (const auto& [name, topic] : rates.topics) total.add(topic);
  return total;
}

std::vector<ZoneSaving> zone_savings(const ZoneTrafficTables& rates, double dollars_per_gb) {
  std::vector<ZoneSaving> savings;
  for (const SavingSetting& each : kSavingSettings) {
    double bytes = 0;
    std::pair<double, std::string_view> largest;
    for (const auto& [name, topic] : rates.topics) {
      const double saved = each.saved_bytes(topic);
      bytes += saved;
      if (saved > largest.first) largest = {saved, name};
    }
    const double dollars = dollars_per_month(bytes, dollars_per_gb);
    if (dollars <= 0) continue;
    savings.push_back({each.setting, each.advice, dollars});
    if (!largest.second.empty())
      savings.back().advice += fmt::format(" Topic {} gains most.", largest.second);
  }
  std::ranges::sort(savings, std::greater(), &ZoneSaving::dollars_per_month);
  return savings;
}

}  // namespace millrace::health
