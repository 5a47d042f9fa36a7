#include "broker/requests/access.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("access: without ACLs every operation that Kafka knows of a resource is allowed") {
  const Call call;
  const Access access(nullptr, call, nullptr);
  // What Apache Kafka 4.3.1 answers without an authorizer.
  REQUIRE(access.topic_operations("t") == 3576);
  REQUIRE(access.group_operations("g") == 3400);
  REQUIRE(access.cluster_operations() == 8096);
}

}  // namespace
}  // namespace millrace::broker
