#include "cli/capacity/prices.h"

#include "cli/shipped_file.h"
#include "health/zone_costs.h"
#include "tests/support/catch.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli {

TEST_CASE("the name of an instance type tells its processor") {
  for (const char* type : {"m7g.large", "r7gd.xlarge", "im4gn.large", "g5g.xlarge", "a1.large"})
    REQUIRE(processor_of(type) == "arm64");
  for (const char* type : {"m7i.large", "m7i-flex.large", "g5.xlarge", "large", ""})
    REQUIRE(processor_of(type) == "amd64");
}

TEST_CASE("a price file may leave out the IOPS of an instance type") {
  const auto with = [](const std::string& line) {
    return parse_prices(test::replaced(shipped_file("aws/prices.properties"),
                                       "instance.m7g.large.ebs_iops=3600", line),
                        "f");
  };
  REQUIRE_FALSE(with("").value().instances.at("m7g.large").ebs_iops.has_value());
  REQUIRE(with("instance.m7g.large.ebs_iops=240000")
              .value()
              .instances.at("m7g.large")
              .ebs_iops.value() == 240'000);
  REQUIRE_FALSE(with("instance.m7g.large.ebs_iops=0").has_value());
}

TEST_CASE("a price file has all S3 prices or none") {
  const auto without = [](const std::string& key) {
    return parse_prices(test::replaced(shipped_file("aws/prices.properties"), "\n" + key, "\n#"),
                        "f");
  };
  REQUIRE_FALSE(without("s3.").value().s3.has_value());
  REQUIRE(without("s3.gib_month").error().message == "f lacks s3.gib_month");
}

TEST_CASE("prices are read as editors save them, and a mistake is named") {
  const auto text = shipped_file("aws/prices.properties");
  const auto saved =
      parse_prices("\xEF\xBB\xBF" + test::replaced(text, "\n", " \r\n"), "f").value();
  REQUIRE(saved.cross_az_gb == health::kDollarsPerGbBetweenZones);
  REQUIRE(saved.instances.at("m7g.large").ebs_mb_per_second == 78.75);
  const auto why = [&](const std::string& from, const std::string& to) {
    return parse_prices(test::replaced(text, from, to), "f").error().message;
  };
  REQUIRE(why("date=", "#") == "f lacks date");
  REQUIRE(why("gib_month=0.08", "gib_month=0,08").starts_with("f:7: gp3.gib_month is '0,08'"));
  REQUIRE(why("=78.75", "=0").find("not a number above 0") != std::string::npos);
  REQUIRE(why("region=", "tax=1\nregion=") == "f:4: there is no price called tax");
}

}  // namespace millrace::cli
