#include "broker/known_clients.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("known clients: the name and the version decide") {
  const auto [name, version, recovers] = GENERATE(table<std::string, std::string, bool>(
      {{"apache-kafka-java", "4.4.0", true},
       {"apache-kafka-java", "2.3.0", false},
       {"apache-kafka-java", "7.9.0-ccs", true},
       {"apache-kafka-java", "5.5.0-ce", false},
       {"librdkafka", "2.16.1", true},
       {"librdkafka", "2.0.2", false},
       {"confluent-kafka-python", "2.16.1-rdkafka-2.0.2", false},
       {"kgo", "v1.22.4", true},
       {"kgo", "unknown", false},
       {"kgo", "v1.22.3", false},
       {"librdkafka", "99999999999.1", false},
       {"librdkafka", "3", false},
       {"kafka-python", "3.0.0", false},
       {"", "", false}}));
  CAPTURE(name, version);
  REQUIRE(recovers_from_lost_follower(name, version) == recovers);
}

TEST_CASE("known clients: only librdkafka, under any name, can miss a promoted follower") {
  for (const char* name : {"librdkafka", "confluent-kafka-go", "millrace-consume"})
    REQUIRE(can_miss_promoted_follower(name));
  for (const char* name : {"apache-kafka-java", "kgo", "millrace"})
    REQUIRE_FALSE(can_miss_promoted_follower(name));
}

}  // namespace

}  // namespace millrace::broker
