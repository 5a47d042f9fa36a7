#pragma once

#include <functional>
#include <vector>

#include "base/zone_traffic.h"

namespace millrace::health {

/// The names in the JSON of the console and of the millrace command.
inline constexpr std::array kZoneTrafficFields{
    std::pair("replication_bytes_per_second", ZoneBytes::kReplication),
    std::pair("produce_bytes_per_second", ZoneBytes::kProduce),
    std::pair("fetch_bytes_per_second", ZoneBytes::kFetch),
    std::pair("estimated_bytes_per_second", ZoneBytes::kEstimated)};

/// The console's price, equal to cross_az.gb in deploy/aws/prices.properties. AWS charges half of
/// it for sending and half for receiving.
inline constexpr double kDollarsPerGbBetweenZones = 0.02;

/// Rounded to cents.
double dollars_per_month(double bytes_per_second, double dollars_per_gb);

ZoneTraffic total_traffic(const ZoneTrafficTables& rates);

template <class Name>
std::vector<std::pair<Name, ZoneTraffic>> largest_traffic(const std::map<Name, ZoneTraffic>& table,
                                                          std::size_t count) {
  std::vector<std::pair<Name, ZoneTraffic>> rows(table.begin(), table.end());
  std::ranges::sort(rows, std::greater(), [](const auto& row) { return row.second.total(); });
  rows.resize(std::min(rows.size(), count));
  return rows;
}

struct ZoneSaving {
  std::string setting;
  std::string advice;
  double dollars_per_month = 0;
};

/// The settings that would lower the traffic between zones, the largest saving first. The savings
/// overlap. The topic with the empty name stands for those that must not be named.
std::vector<ZoneSaving> zone_savings(const ZoneTrafficTables& rates, double dollars_per_gb);

}  // namespace millrace::health
