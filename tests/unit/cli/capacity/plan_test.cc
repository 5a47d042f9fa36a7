#include "cli/capacity/plan.h"

#include <cmath>

#include "tests/support/catch.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli {
namespace {

constexpr Workload kDay{.bytes_per_second = 100e6,
                        .peak_bytes_per_second = 100e6,
                        .retained_bytes = 100e6 * 86'400,
                        .consumer_groups = 3};

}  // namespace

TEST_CASE("100 MB/s for three groups on six m7g.xlarge are bound by the network without a zone") {
  const auto plan = plan_capacity(kDay, {"m7g.xlarge", 2}, load_prices({}).value());
  REQUIRE(plan.fits());
  REQUIRE(plan.binding().name == "network_out");
  REQUIRE(std::lround(plan.binding().normal / 1e5) == 2814);     // 234.5 x 6 / (3 + 2)
  REQUIRE(std::lround(plan.binding().zone_down / 1e5) == 2345);  // 234.5 x 4 / (3 + 1)
  REQUIRE(plan.volume_gib == 5748);                              // 8.64 TB x 3 / 6 / 0.7
  REQUIRE(std::lround(plan.cost.instances) == 715);
  REQUIRE(std::lround(plan.cost.replication) == 10'512);  // 262,800 GB x 2 x $0.02
  REQUIRE(std::lround(plan.cost.producers) == 3'504);
  REQUIRE(std::lround(plan.cost.consumers) == 10'512);
}

TEST_CASE("a plan fits up to 80 % of its tightest limit") {
  const auto prices = load_prices({}).value();
  Workload load = kDay;
  load.peak_bytes_per_second = 187e6;
  REQUIRE(plan_capacity(load, {"m7g.xlarge", 2}, prices).fits());
  load.peak_bytes_per_second = 188e6;
  REQUIRE_FALSE(plan_capacity(load, {"m7g.xlarge", 2}, prices).fits());
  REQUIRE(plan_capacity(load, {"m7g.xlarge"}, prices).nodes == 9);
  REQUIRE_FALSE(plan_capacity(load, {.volume_gib = 100}, prices).fits());
  REQUIRE(plan_capacity(load, {}, prices).rebuild_seconds > 7200);
  REQUIRE(plan_capacity(load, {.rebuild_seconds_max = 7200}, prices).rebuild_seconds.value() <=
          7200);
  load.follower_fetch = true;
  REQUIRE(plan_capacity(load, {}, prices).cost.consumers == 0);
}

TEST_CASE("capacity plan exits with 0, 1 when nothing fits, and 2 for a mistake") {
  const auto plan = [](const std::string& flags) {
    return test::run_cli(test::split_line("capacity plan " + flags));
  };
  const auto fits = plan("--messages 25000/s --size 2KB --retention 3d --consumer-groups 2");
  REQUIRE(fits.exit_code == 0);
  test::require_golden("capacity_plan", fits.out);
  REQUIRE(plan("--ingress 200MB/s --compression 4 --retention 3d --consumer-groups 2").out ==
          fits.out);
  REQUIRE(plan("--ingress 1MiB/s --peak 3MiB/s --retention 1024s").out.find("3.0 GiB kept") !=
          std::string::npos);
  REQUIRE(plan("--ingress 50GB/s").exit_code == 1);
  for (const char* flags :
       {"--messages 5", "--ingress 5", "--ingress 101GB/s", "--ingress 2MB/s --peak 1MB/s",
        "--ingress 1MB/s --instance x", "--ingress 1MB/s --prices /"})
    REQUIRE(plan(flags).exit_code == 2);
}

}  // namespace millrace::cli
