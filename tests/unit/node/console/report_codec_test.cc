#include "node/console/report_codec.h"

#include "controller/metadata/command_codec.h"
#include "tests/support/catch.h"
#include "tests/unit/node/console/sample_report.h"

namespace millrace::node {

TEST_CASE("report codec: reports and requests are decoded as they were encoded") {
  REQUIRE(decode_report(encode_report(sample_report()).view()).value() == sample_report());
  const ReportRequest request{
      ReportKind::kGroup, TopicId(Uuid({7})), "g\xff",
      TimestampMs(5),     NodeId(2),          {{TopicId(Uuid({8})), PartitionIndex(3)}}};
  REQUIRE(decode_report_request(encode_report_request(request).view()).value() == request);
}

TEST_CASE("report codec: a request is never taken for a command, and an unknown kind is named") {
  const SharedBytes request = encode_report_request({});
  REQUIRE(is_report_request(request.view()));
  REQUIRE_ERROR(controller::decode_request(request.view()), ErrorCode::kMalformed);
  REQUIRE_FALSE(is_report_request(
      controller::encode(controller::Command{controller::CreateTopics{}}).view()));
  REQUIRE_ERROR(decode_report_request(as_bytes(std::string_view("\0\x08\x63", 3))),
                ErrorCode::kUnsupportedVersion);
  REQUIRE_ERROR(decode_report(as_bytes("\x12\x02\x10\x01")),
                ErrorCode::kMalformed);  // a size without an id
  REQUIRE_ERROR(decode_report(as_bytes(std::string_view("\x3a\x08\x0a\0\x12\0\x18\0\x20\x01", 10))),
                ErrorCode::kMalformed);  // a group without its lag
  const ReportRequest large{.partitions =
                                std::vector<TopicPartitionId>(kRequestedPartitionsMax + 1)};
  REQUIRE_ERROR(decode_report_request(encode_report_request(large).view()),
                ErrorCode::kLimitReached);
}

}  // namespace millrace::node
