#include "base/settings/throttled_replicas.h"

#include "base/settings/settings.h"
#include "tests/support/catch.h"

namespace millrace {
namespace {

TEST_CASE("throttled replicas: a list names pairs of partition and node") {
  const auto list = parse_throttled_replicas("0:1, 7:3").value();
  REQUIRE(list.contains(PartitionIndex(7), NodeId(3)));
  REQUIRE_FALSE(list.contains(PartitionIndex(3), NodeId(7)));
  REQUIRE(parse_throttled_replicas("*")->contains(PartitionIndex(3), NodeId(7)));
  REQUIRE_FALSE(parse_throttled_replicas("")->contains(PartitionIndex(0), NodeId(0)));
}

TEST_CASE("throttled replicas: a topic cannot get a malformed list") {
  for (const char* value : {"foo", "1", "1:", "1:2:3", "-1:2", "*,0:1", "0:99999999999"}) {
    CAPTURE(value);
    REQUIRE_ERROR(check_topic_setting(kLeaderThrottledReplicas, value), ErrorCode::kInvalidConfig);
    REQUIRE_ERROR(check_topic_setting(kFollowerThrottledReplicas, value),
                  ErrorCode::kInvalidConfig);
  }
}

}  // namespace
}  // namespace millrace
