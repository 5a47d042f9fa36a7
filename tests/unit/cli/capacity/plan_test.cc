#include "cli/capacity/plan.h"

#include <cmath>

#include "cli/output/json.h"
#include "tests/support/catch.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli {
namespace {

constexpr Workload kDay{.bytes_per_second = 100e6,
                        .peak_bytes_per_second = 100e6,
                        .retained_bytes = 100e6 * 86'400,
                        .consumer_groups = 3,
                        .batch_bytes = 1e6};

Json plan_item(const std::string& flags) {
  return Json::parse(test::run_cli(test::split_line("capacity plan -o json " + flags)).out)
      .at("items")
      .at(0);
}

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

TEST_CASE("a plan prints very small and very large rates without an exponent") {
  const auto result =
      test::run_cli(test::split_line("capacity plan --ingress 72B/s --peak 12GB/s --retention 1d"));
  const std::string text = result.out + result.err;
  CAPTURE(text);
  REQUIRE(text.find("72 B/s, peak 12000 MB/s") != std::string::npos);
}

TEST_CASE("small batches need disk bandwidth for the journal") {
  const std::string load = "--ingress 60MB/s --retention 1d --partitions 1000 --nodes-per-az 1";
  REQUIRE(plan_item(load)["instance_type"] == "m7g.2xlarge");
  REQUIRE(plan_item(load)["volume_mibps"] == 165);  // 60 MB/s x 2.3 / 0.8
  REQUIRE(plan_item(load + " --batch-size 1MB")["instance_type"] == "m7g.large");
  REQUIRE(plan_item(load + " --batch-size 500KB --topic-compression 5")["write_amplification"] ==
          2.3);
}

TEST_CASE("batches of one record need cores") {
  auto prices = load_prices({}).value();
  const Workload load{.bytes_per_second = 20e6,
                      .peak_bytes_per_second = 20e6,
                      .retained_bytes = 1e12,
                      .consumer_groups = 2,
                      .batch_bytes = 500};
  const auto plan = plan_capacity(load, {"m7g.large", 1}, prices);
  REQUIRE((!plan.fits() && plan.binding().name == "cpu"));
  REQUIRE(plan.binding().formula == "2 x 3 / 0.225");           // 5 x (2,000 x 20 us + 5 ms)
  REQUIRE(std::lround(plan.binding().zone_down / 1e5) == 222);  // 6 / (6 x 0.045)
  REQUIRE(plan_capacity(load, {.nodes_per_az = 1}, prices).instance == "m7g.xlarge");
  Workload spread = load;
  spread.partitions = 3000;
  REQUIRE(plan_capacity(spread, {"m7g.large", 1}, prices).binding().formula == "2 x 3 / 0.425");
  prices.instances.at("m7g.large").vcpus.reset();
  REQUIRE(plan_capacity(load, {"m7g.large", 1}, prices).fits());
}

TEST_CASE("a plan buys IOPS for checkpoints, up to those of the instance") {
  auto prices = load_prices({}).value();
  const Workload load{.bytes_per_second = 50e6,
                      .peak_bytes_per_second = 50e6,
                      .retained_bytes = 1e12,
                      .partitions = 4000};
  const auto large_journal = plan_capacity(load, {"m7g.xlarge", 1}, prices);
  REQUIRE((large_journal.fits() && large_journal.volume_iops == 3000));
  REQUIRE(large_journal.needed_iops == 2003);  // 767 + 50 x (6 + 3.8 + 14.9)
  // The copy bypasses the journal: 1 TB / (138 MiB/s - 50 MB/s x 2.3).
  REQUIRE(std::lround(large_journal.rebuild_seconds.value() / 60) == 561);

  PlanChoices choices{.instance = "m7g.xlarge", .nodes_per_az = 1, .journal_file_bytes = 128 << 20};
  const auto plan = plan_capacity(load, choices, prices);
  REQUIRE(plan.volume_iops == 8831);  // 767 + 50 x (6 + 3.8 + 119.2) / 0.8
  REQUIRE(std::lround(plan.cost.volumes - large_journal.cost.volumes) == 87);  // 3 x 5831 x $0.005
  REQUIRE((!plan.fits() && plan.binding().name == "iops"));  // the instance has 6,000
  prices.instances.at("m7g.xlarge").ebs_iops.reset();
  REQUIRE(plan_capacity(load, choices, prices).fits());
  choices.volume_iops = 8800;
  REQUIRE_FALSE(plan_capacity(load, choices, prices).fits());
}

TEST_CASE("each kind of compression lowers its own parts of the bill") {
  struct Case {
    std::string flags;
    std::vector<int> dollars;  // volumes, replication, producers, consumers
  };
  // 131,400 GB a month cost $2,628 each time that they cross zones.
  for (const auto& [flags, dollars] : {
           Case{"--replication-compression 1", {9658, 5256, 1752, 5256}},
           Case{"--compression 1", {9658, 2628, 1752, 5256}},
           Case{"--replication-compression 7.1", {9658, 740, 1752, 5256}},
           Case{"--replication-compression 7.1 --follower-fetch", {9658, 740, 1752, 0}},
           Case{"--topic-compression 4.8", {2012, 1095, 1752, 1095}},
           Case{"--compression 4.8 --follower-fetch", {2012, 1095, 365, 0}},
       }) {
    CAPTURE(flags);
    const Json cost =
        plan_item("--ingress 50MB/s --consumer-groups 3 " + flags)["dollars_per_month"];
    REQUIRE(
        Json::array({cost["volumes"], cost["replication"], cost["producers"], cost["consumers"]})
            .get<std::vector<int>>() == dollars);
  }
}

TEST_CASE("leaders receive the uncompressed bytes of a compressing topic") {
  const Json network_in = plan_item("--ingress 50MB/s --topic-compression 5")["limits"][2];
  REQUIRE(network_in["formula"] == "117 x 3 / 7");       // 5 from the producer, 2 from leaders
  REQUIRE(network_in["zone_down_mb_per_second"] == 39);  // 117 x 2 / (5 + 1)
}

TEST_CASE("a tiered plan pays for the bucket and sends each byte once more") {
  const std::string load = "--ingress 50MB/s --instance m7g.xlarge --nodes-per-az 1";
  const Json untiered = plan_item(load);
  const Json tiered = plan_item(load + " --tiered");
  REQUIRE(untiered["bucket_bytes"] == 0);
  REQUIRE(tiered["volume_gib"] == untiered["volume_gib"]);
  REQUIRE(tiered["s3_outage_seconds"].is_null());
  REQUIRE(tiered["limits"][3]["formula"] == "234 x 3 / 4");
  const Json& cost = tiered["dollars_per_month"];
  REQUIRE(cost["s3_storage"] == 856);  // 4,023 GiB x 18.5 days / 2 x $0.023
  REQUIRE(cost["s3_requests"] == 43);  // 448 x 2 PUTs and a GET in 5 minutes, and the sweeps
  REQUIRE(std::abs(cost["total"].get<int>() - untiered["dollars_per_month"]["total"].get<int>() -
                   899) <= 1);
  REQUIRE(plan_item(load + " --tiered --compression 4")["dollars_per_month"]["s3_storage"] == 428);
}

TEST_CASE("local retention shrinks the volumes and the time to rebuild one") {
  const std::string load =
      "--ingress 50MB/s --instance m7g.xlarge --nodes-per-az 1 --rebuild-within 1h";
  REQUIRE(plan_item(load + " --tiered")["fits"] == false);
  const Json plan = plan_item(load + " --local-retention 1d");
  REQUIRE(plan["fits"] == true);
  REQUIRE(plan["volume_gib"] == 5768);  // 50 MB/s x 86,700 s / 0.7
  REQUIRE(plan["s3_outage_seconds"].get<int>() / 3600 == 10);
  REQUIRE(plan["dollars_per_month"]["s3_storage"] == 856);
  const auto brief = test::run_cli(test::split_line("capacity plan --local-retention 1h " + load));
  REQUIRE(brief.out.find("S3: storage $856, requests $43") != std::string::npos);
  REQUIRE(brief.err.find("the volumes are full after 28 min") != std::string::npos);
}

TEST_CASE("capacity plan exits with 0, 1 when nothing fits, and 2 for a mistake") {
  const auto plan = [](const std::string& flags) {
    return test::run_cli(test::split_line("capacity plan " + flags));
  };
  const auto fits = plan("--messages 25000/s --size 2KB --retention 3d --consumer-groups 2");
  REQUIRE(fits.exit_code == 0);
  test::require_golden("capacity_plan", fits.out);
  REQUIRE(
      plan("--ingress 200MB/s --compression 4 --retention 3d --consumer-groups 2").out ==
      plan("--ingress 50MB/s --replication-compression 1 --retention 3d --consumer-groups 2").out);
  REQUIRE(plan("--ingress 1MiB/s --peak 3MiB/s --retention 1024s").out.find("3.0 GiB kept") !=
          std::string::npos);
  REQUIRE(plan("--ingress 50GB/s").exit_code == 1);
  for (const char* flags :
       {"--messages 5", "--ingress 5", "--ingress 101GB/s", "--ingress 2MB/s --peak 1MB/s",
        "--ingress 1MB/s --instance x", "--ingress 1MB/s --prices /",
        "--ingress 1MB/s --topic-compression 0.5",
        "--ingress 1MB/s --compression 2 --replication-compression 2",
        "--ingress 1MB/s --batch-size 0B", "--ingress 1MB/s --journal-bytes 1KiB",
        "--ingress 1MB/s --volume-iops 2999", "--ingress 1MB/s --local-retention 0s",
        "--ingress 1MB/s --retention 1d --local-retention 2d"})
    REQUIRE(plan(flags).exit_code == 2);
}

}  // namespace millrace::cli
