#include "base/ip_address.h"

#include <vector>

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("networks: which addresses they contain") {
  const auto contains = [](const char* network, const char* address) {
    return parse_ip_network(network).value().contains(parse_ip_address(address).value());
  };
  REQUIRE(contains("10.0.0.77/25", "10.0.0.127"));
  REQUIRE_FALSE(contains("10.0.0.0/25", "10.0.0.128"));
  REQUIRE(contains("0.0.0.0/0", "200.1.1.1"));
  REQUIRE_FALSE(contains("0.0.0.0/0", "::1"));
  REQUIRE_FALSE(contains("::/0", "10.0.0.1"));
  REQUIRE(contains("2001:db8::/32", "2001:db8:ffff::1"));
  REQUIRE_FALSE(contains("2001:db8::1/128", "2001:db8::2"));
  for (const char* wrong : {"10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0/8", "::/129", "host/8",
                            "10.0.0.0/8/8", "10.0.0.0/-1", "::ffff:10.0.0.0/104"})
    REQUIRE_FALSE(parse_ip_network(wrong));
}

TEST_CASE("addresses: every spelling of one address is equal") {
  const std::vector<std::vector<const char*>> same{
      {"10.0.0.1", "::ffff:10.0.0.1", "::FFFF:a00:1", "0:0:0:0:0:ffff:0a00:0001"},
      {"::1", "0:0:0:0:0:0:0:1", "0000:0000:0000:0000:0000:0000:0000:0001", "::0.0.0.1"},
      {"2001:db8::8:0:0:1", "2001:DB8:0:0:8::1", "2001:db8:0:0:8:0:0:1"},
      {"::", "0::", "::0", "0:0:0:0:0:0:0:0"},
      {"1::", "1:0:0:0:0:0:0:0", "1:0:0:0:0:0:0::"},
      {"fe80::1%eth0", "fe80:0:0:0:0:0:0:1%eth0"},
      {"fe80::1%eth1"},
      {"fe80::1"},
  };
  for (std::size_t i = 0; i < same.size(); ++i) {
    const auto first = parse_ip_address(same[i][0]);
    REQUIRE(first);
    for (const char* const text : same[i]) {
      CAPTURE(text);
      REQUIRE(parse_ip_address(text) == first);
    }
    for (std::size_t other = 0; other < i; ++other)
      REQUIRE(parse_ip_address(same[other][0]) != first);
  }
}

TEST_CASE("addresses: invalid ones are refused") {
  for (const char* const text : {"",
                                 "*",
                                 "host",
                                 "1.2.3",
                                 "1.2.3.4.5",
                                 "1.2.3.256",
                                 "1.2.3.",
                                 "01.2.3.4",
                                 "1.2.3.+4",
                                 ":",
                                 ":::",
                                 "1::2::3",
                                 "1:2:3:4",
                                 "1:2:3:4:5:6:7:8:9",
                                 "1:2:3:4:5:6:7:8::",
                                 "12345::",
                                 "g::",
                                 "1:",
                                 ":1",
                                 "1.2.3.4::",
                                 "::1.2.3.4:5",
                                 "::1.2.3",
                                 "1:2:3:4:5:6:7:1.2.3.4",
                                 " 1.2.3.4",
                                 "::1 ",
                                 "-1::"}) {
    CAPTURE(text);
    REQUIRE_FALSE(parse_ip_address(text));
  }
}

}  // namespace millrace
