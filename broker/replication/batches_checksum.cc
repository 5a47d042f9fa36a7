#include "broker/replication/batches_checksum.h"

#include <array>

#include "base/crc32c.h"
#include "proto/kafka/records/batch_header.h"
#include "storage/segment/sum.h"

namespace millrace::broker {

std::uint32_t batches_checksum(const TopicPartitionId& id, ByteView run) {
  std::uint32_t checksum = 0;
  const auto add = [&](std::uint32_t value) {
    std::array<std::uint8_t, sizeof(value)> bytes;
    store_be(bytes.data(), value);
    checksum = crc32c(bytes, checksum);
  };
  while (run.size() >= kafka::kBatchHeaderBytes) {
    const kafka::BatchHeader header = kafka::read_batch_header(run);
    if (header.batch_length < 0 || header.total_bytes() < kafka::kBatchHeaderBytes ||
        header.total_bytes() > run.size()) {
      break;
    }
    add(storage::sum_of(id, run));
    run = run.subspan(header.total_bytes());
  }
  add(static_cast<std::uint32_t>(run.size()));
  return checksum;
}

}  // namespace millrace::broker
