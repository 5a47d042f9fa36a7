#include "node/console/records/records_api.h"

#include "tests/support/catch.h"
#include "tests/unit/controller/ops/three_brokers.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

TEST_CASE("records API: an older leader gets no scan, and requests in flight are limited") {
  const ManualClock clock;
  std::vector<RecordsApi::OnScan> scans;
  RecordsApi api({NodeId(2), true, {}}, clock,
                 [&](NodeId, const ScanRequest&, RecordsApi::OnScan done) {
                   scans.push_back(std::move(done));
                 });
  controller::BrokerRecord older = controller::broker(1);
  older.versions.max = kScansVersion - 1;
  controller::ImagePtr image =
      controller::apply_records(*controller::ThreeBrokers::image(1),
                                {older, controller::BrokerFenceRecord{NodeId(1), false}})
          .value();
  HttpResponse last;
  const auto get = [&] {
    api.handle({kRecordsPath, {{"topic", "t"}}, "GET", {{"host", "localhost"}}}, {}, *image,
               [&](HttpResponse response) { last = std::move(response); });
  };
  get();
  REQUIRE(scans.empty());
  REQUIRE(last.body.find("node 1 is the leader, but it runs an older release") !=
          std::string::npos);

  image = controller::ThreeBrokers::image(1);
  for (std::size_t i = 0; i <= kRecordRequestsMax; ++i) get();
  REQUIRE(last.status == 429);
  std::move(scans[0])(ScanResponse());
  get();
  REQUIRE(scans.size() == kRecordRequestsMax + 1);
}

}  // namespace
}  // namespace millrace::node
