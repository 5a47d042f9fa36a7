#include "node/console/records/scan_codec.h"

#include "node/console/report_codec.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("scan codec: a node that knows only reports refuses a scan") {
  const SharedBytes bytes = encode_scan_request({"User:ann", "::1", "t"});
  REQUIRE(decode_report_request(bytes.view()).error().code == ErrorCode::kUnsupportedVersion);
  REQUIRE_FALSE(is_scan_request(encode_report_request({ReportKind::kSummary}).view()));
}

TEST_CASE("scan codec: a request beyond the limits is malformed") {
  std::vector<ScanRequest> requests(5);
  requests[0].limit = 0;
  requests[1].limit = kPageRecordsMax + 1;
  requests[2].field_bytes_max = kShownFieldBytesMax + 1;
  requests[3].cursor.positions.resize(kScannedPartitionsMax + 1);
  requests[4].cursor.positions.push_back({PartitionIndex(0), Offset(-2)});
  for (const auto& request : requests)
    REQUIRE_FALSE(decode_scan_request(encode_scan_request(request).view()).has_value());
}

}  // namespace
}  // namespace millrace::node
