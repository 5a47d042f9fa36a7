#include "node/console/records/scan_query.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("scan query: a cursor keeps its order, and gains new partitions") {
  ScanCursor cursor{
      {}, false, TimestampMs(5), {{PartitionIndex(1), Offset(INT64_MAX)}, {PartitionIndex(0)}}};
  const auto request = parse_scan_query({{"topic", "t"}, {"cursor", cursor_text(cursor)}}, {}, 3);
  cursor.positions.push_back({PartitionIndex(2), Offset(0)});
  REQUIRE(request.value().cursor == cursor);
}

TEST_CASE("scan query: bad parameters") {
  const std::string cursor = cursor_text({});
  const std::vector<std::pair<std::string, std::string>> cases{{"partition", "3"},
                                                               {"partition", "-1"},
                                                               {"partition", "2-1"},
                                                               {"partition", ""},
                                                               {"offset", "9223372036854775808"},
                                                               {"time", "-2"},
                                                               {"from", "now"},
                                                               {"limit", "501"},
                                                               {"max_bytes", "0"},
                                                               {"grep", "("},
                                                               {"cursor", ""},
                                                               {"cursor", cursor + ".0"},
                                                               {"cursor", cursor + ".3.0"},
                                                               {"cursor", cursor + ".0.1.0.1"},
                                                               {"cursor", cursor + ".0.-2"}};
  for (const auto& [name, value] : cases) {
    INFO(name << "=" << value);
    REQUIRE_FALSE(parse_scan_query({{"topic", "t"}, {name, value}}, {}, 3).has_value());
  }
  REQUIRE_FALSE(
      parse_scan_query({{"topic", "t"}, {"offset", "1"}, {"time", "1"}}, {}, 3).has_value());
  REQUIRE_FALSE(parse_scan_query({{"topic", "t"}}, {}, kScannedPartitionsMax + 1).has_value());
  REQUIRE(parse_scan_query({{"topic", "t"}, {"partition", "1-1000"}}, {}, 5000).has_value());
}

}  // namespace
}  // namespace millrace::node
