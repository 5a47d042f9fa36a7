#include "proto/kafka/records/assemble_batch.h"

#include <algorithm>

#include "base/crc32c.h"

namespace millrace::kafka {

std::vector<std::uint8_t> assemble_batch(BatchHeader header, ByteView body) {
  std::vector<std::uint8_t> batch(kBatchHeaderBytes + body.size());
  std::copy(body.begin(), body.end(), batch.begin() + kBatchHeaderBytes);
  header.batch_length = static_cast<std::int32_t>(batch.size() - kBatchLengthPrefixBytes);
  write_batch_header(header, batch);
  header.crc = crc32c(ByteView(batch).subspan(kBatchCrcStart));
  write_batch_header(header, batch);
  return batch;
}

}  // namespace millrace::kafka
