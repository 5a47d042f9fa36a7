#include "proto/kafka/records/assemble_batch.h"

#include <string>

#include "tests/support/catch.h"

namespace millrace::kafka {

TEST_CASE("an assembled batch has the length and the CRC of its own body") {
  const std::string body = GENERATE("", "records");
  BatchHeader stale;
  stale.base_offset = Offset(7);
  stale.batch_length = 1'000;
  stale.crc = 1;
  const auto batch = assemble_batch(stale, as_bytes(body));
  const auto header = parse_batch_header(batch);
  REQUIRE_OK(header);
  REQUIRE(header->base_offset == Offset(7));
  REQUIRE(header->total_bytes() == batch.size());
  REQUIRE(batch_crc_holds(*header, batch));
  REQUIRE(std::string(as_text(ByteView(batch).subspan(kBatchHeaderBytes))) == body);
}

}  // namespace millrace::kafka
