#include "node/console/records/read_audit.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("read audit: a reader gets one line in an interval for each topic") {
  ReadAudit audit;
  const Viewer ann{"User:ann", "::1"};
  const MonotonicTime later(ReadAudit::kInterval);
  REQUIRE(audit.on_read(ann, "t", {}));
  REQUIRE_FALSE(audit.on_read(ann, "t", later - Duration(1)));
  REQUIRE(audit.on_read(ann, "t", later));
  for (std::size_t i = 0; i < ReadAudit::kReadersMax; ++i)
    REQUIRE(audit.on_read(ann, std::to_string(i), later));
  REQUIRE(audit.on_read(ann, "t", later));
}

}  // namespace
}  // namespace millrace::node
