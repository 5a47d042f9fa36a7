#include "health/zone_costs.h"

#include "tests/support/catch.h"

namespace millrace::health {
namespace {

TEST_CASE("zone costs: savings use each topic's measured compression, the largest first") {
  using enum ZoneBytes;
  ZoneTrafficTables rates;
  for (const char* topic : {"json", "random"}) {
    rates.topics[topic][kUncompressedProduce] = 10e6;
    rates.topics[topic][kCompressionInput] = 100;
  }
  rates.topics["json"][kCompressionSaving] = 80;
  rates.topics["json"][kReplication] = 20;
  rates.topics["json"][kFetch] = rates.topics["json"][kFetchOfKnownClients] = 1e6;
  std::vector<std::pair<std::string, double>> savings;
  for (const ZoneSaving& each : zone_savings(rates, 0.02))
    savings.emplace_back(each.setting, each.dollars_per_month);
  REQUIRE(savings == decltype(savings){{"compression.type of producers", 462.53},
                                       {"millrace.client.racks", 52.56},
                                       {"compression.type", 42.05}});
  REQUIRE(zone_savings(rates, 0.02).front().advice.ends_with("Topic json gains most."));
}

}  // namespace

}  // namespace millrace::health
