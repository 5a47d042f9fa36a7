#include "cli/commands/time_search.h"

#include "proto/kafka/records/record_reader.h"

namespace millrace::cli {

void TimeSearch::read_batch(const kafka::BatchHeader& header, ByteView batch, RecordTimes& times) {
  searched_end = header.end_offset();
  if (header.is_control() || *wanted.begin() >= searched_end) return;
  std::vector<std::uint8_t> storage;
  const auto body = kafka::batch_body(header, batch, unpacked_bytes_max, storage);
  if (!body) return wanted.clear();
  kafka::RecordReader reader(header, *body);
  kafka::RecordView record;
  while (!wanted.empty() && reader.next(record).value_or(false)) {
    while (!wanted.empty() && *wanted.begin() <= record.offset)
      times[{id, wanted.extract(wanted.begin()).value()}] = record.timestamp;
  }
}

void TimeSearch::read(const kafka::FetchResponse::PartitionData& fetched, bool is_first,
                      RecordTimes& times) {
  const Offset from = fetch_offset();
  const auto bytes = fetched.records.value_or(BytesChain()).flatten();
  for (ByteView rest(bytes); !rest.empty() && !wanted.empty();) {
    const auto header = kafka::parse_batch_header(rest);
    if (!header || header->total_bytes() > rest.size()) break;
    read_batch(*header, rest.first(header->total_bytes()), times);
    rest = rest.subspan(header->total_bytes());
  }
  if (searched_end > from) return;
  if (fetched.error_code != kafka::KafkaError::kNone || from >= fetched.high_watermark ||
      is_first) {
    if (!wanted.empty()) wanted.erase(wanted.begin());
  } else {
    fetch_bytes = std::min(fetch_bytes * 4, kTimesResponseBytesMax);
  }
}

}  // namespace millrace::cli
