#include "health/zone_costs.h"

#include <cmath>

namespace millrace::health {
namespace {

/// The share of a topic's bytes that compression removes; half unless replication has measured it.
double compressible_share(const ZoneTraffic& topic) {
  const double input = topic[ZoneBytes::kCompressionInput];
  return input > 0 ? std::max(0.0, topic[ZoneBytes::kCompressionSaving] / input) : 0.5;
}

struct SavingSetting {
  const char* setting;
  ZoneBytes affected;
  bool compresses;  // otherwise it removes all affected bytes
  const char* advice;
};

constexpr std::array kSavingSettings{
    SavingSetting{"millrace.client.racks", ZoneBytes::kFetchOfKnownClients, false,
                  "Map the consumers' subnets to racks with millrace config set "
                  "millrace.client.racks=SUBNET=RACK,..."},
    SavingSetting{
        "client.rack", ZoneBytes::kFetchOfOtherClients, false,
        "Upgrade the consumers that the subnet map does not redirect, or give them client.rack and "
        "the nodes replica.selector.class; they may then stall while their follower is down."},
    SavingSetting{
        "compression.type", ZoneBytes::kUncompressedProduce, true,
        "Set compression.type=zstd in the producers, with a linger.ms that fills their batches."},
    SavingSetting{
        "millrace.replication.compression", ZoneBytes::kReplicationWithoutCompression, true,
        "Set millrace.replication.compression=between-racks, which needs millrace.version 5."},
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
    for (const auto& [name, topic] : rates.topics)
      bytes += topic[each.affected] * (each.compresses ? compressible_share(topic) : 1);
    const double dollars = dollars_per_month(bytes, dollars_per_gb);
    if (dollars > 0) savings.push_back({each.setting, each.advice, dollars});
  }
  std::ranges::sort(savings, std::greater(), &ZoneSaving::dollars_per_month);
  return savings;
}

}  // namespace millrace::health
