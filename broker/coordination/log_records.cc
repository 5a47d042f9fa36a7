#include "broker/coordination/log_records.h"

#include <algorithm>
#include <vector>

#include "proto/kafka/records/compression.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::broker {

Result<StoredEnd> visit_batches(const BytesChain& batches, Offset from, const VisitBatch& visit) {
  StoredEnd end{from, kNoLeaderEpoch};
  const std::vector<std::uint8_t> bytes = batches.flatten();
  for (ByteView rest(bytes); !rest.empty();) {
    ASSIGN_OR_RETURN(const auto header, kafka::parse_batch_header(rest));
    RETURN_IF_ERROR(visit(header, rest.first(header.total_bytes())));
    end = {std::max(end.end, header.end_offset()), header.leader_epoch};
    rest = rest.subspan(header.total_bytes());
  }
  return end;
}

Status visit_records(const kafka::BatchHeader& header, ByteView batch, Offset from,
                     const VisitRecord& visit) {
  if (header.is_control()) return {};
  std::vector<std::uint8_t> storage;
  ASSIGN_OR_RETURN(const ByteView body,
                   kafka::batch_body(header, batch, kafka::kDecompressedBytesMax, storage));
  kafka::RecordReader reader(header, body);
  kafka::RecordView record;
  for (;;) {
    ASSIGN_OR_RETURN(const bool is_there, reader.next(record));
    if (!is_there) return {};
    if (record.offset >= from && record.key) visit(*record.key, record.value);
  }
}

Result<StoredEnd> visit_records(const BytesChain& batches, Offset from, const VisitRecord& visit) {
  return visit_batches(batches, from, [&](const kafka::BatchHeader& header, ByteView batch) {
    return visit_records(header, batch, from, visit);
  });
}

}  // namespace millrace::broker
