#include "node/console/records/scan_workers.h"

#include "node/loops/loop.h"
#include "tests/support/catch.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

TEST_CASE("scan workers: the queue is limited") {
  Loop loop("never runs");
  const ManualClock clock;
  ClientQuotas quotas;
  ScanWorkers workers({loop, clock, {}, quotas, 1 << 30, std::nullopt});
  std::vector<ErrorCode> errors;
  for (std::size_t i = 0; i <= kQueuedScansMax; ++i)
    workers.scan(
        {}, [&](const Result<ScanResponse>& response) { errors.push_back(response.error().code); });
  REQUIRE(errors == std::vector{ErrorCode::kLimitReached});
}

}  // namespace
}  // namespace millrace::node
