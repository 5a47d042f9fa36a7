// Fuzzes the reports for the console, and the requests for them. What is decoded is encoded to
// bytes that decode again, and a history that takes the points of any report stays bounded.

#include <cstdint>

#include "base/check.h"
#include "node/console/report_codec.h"
#include "tests/unit/node/console/sample_report.h"

using namespace millrace;
using namespace millrace::node;

namespace {

void check_report(ByteView bytes) {
  const auto report = decode_report(bytes);
  if (!report) return;
  CHECK(decode_report(encode_report(*report).view()).has_value());
  NodeHistory history;
  for (const HistoryExcerpt& excerpt : report->histories)
    history.merge(excerpt, TimestampMs(20'000));
  CHECK(history.points(0).size() <= 362 && history.points(1).size() <= 290);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView input(data, size);
  if (const auto request = decode_report_request(input))
    CHECK(decode_report_request(encode_report_request(*request).view()).value() == *request);
  check_report(input);
  // Each pair of input bytes also changes one byte of a valid report.
  static const SharedBytes valid = encode_report(sample_report());
  std::vector<std::uint8_t> changed(valid.view().begin(), valid.view().end());
  for (std::size_t i = 0; i + 1 < size; i += 2)
    changed[input[i] * changed.size() / 256] = input[i + 1];
  check_report(changed);
  return 0;
}
