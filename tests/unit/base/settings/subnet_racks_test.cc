#include "base/settings/subnet_racks.h"

#include "base/settings/settings.h"
#include "tests/support/catch.h"

namespace millrace {
namespace {

TEST_CASE("subnet racks: an address has the rack of its subnet") {
  const auto racks =
      parse_subnet_racks({"10.0.0.0/20=a", "10.0.16.0/20 = b", "2001:db8::/32=c", "10.0.1.0/24=a"})
          .value();
  const auto [address, rack] =
      GENERATE(table<std::string, std::string>({{"10.0.15.255", "a"},
                                                {"10.0.16.0", "b"},
                                                {"::ffff:10.0.16.1", "b"},
                                                {"2001:db8:0:0:0:0:0:1", "c"},
                                                {"10.0.32.0", ""},
                                                {"", ""}}));
  REQUIRE(std::string(rack_of_address(racks, address)) == rack);
}

TEST_CASE("subnet racks: malformed and contradictory entries are refused") {
  const std::string value =
      GENERATE(as<std::string>(), "10.0.0.0/8", "10.0.0.0/8=", "10.0.0.0/33=a", "a=10.0.0.0/8",
               "10.0.0.0/8=a;11.0.0.0/8=b", "10.0.0.0/8=a,10.0.0.0/8=b",
               "10.1.0.0/16=a,10.0.0.0/8=b", "10.0.0.0/8=a,10.1.0.0/16=b");
  REQUIRE_ERROR(Settings().set(kClientRacksSetting, value), ErrorCode::kInvalidConfig);
}

TEST_CASE("subnet racks: their number is limited") {
  REQUIRE_OK(parse_subnet_racks(std::vector<std::string>(kSubnetsMax, "10.0.0.0/8=a")));
  REQUIRE_FALSE(parse_subnet_racks(std::vector<std::string>(kSubnetsMax + 1, "10.0.0.0/8=a")));
}

}  // namespace

}  // namespace millrace
