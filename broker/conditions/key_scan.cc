#include "broker/conditions/key_scan.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "proto/kafka/records/condition_headers.h"

namespace millrace::broker {
namespace {

/// Returns the size of the batch's decompressed records.
Result<std::size_t> add_keys_of_batch(const kafka::BatchHeader& header, ByteView batch,
                                      std::vector<KeyAtOffset>& keys) {
  if (header.is_control() || header.record_count == 0) return 0;
  if (header.record_count > kConditionBatchRecordsMax)
    return fail(ErrorCode::kInvalidRecord, "it has too many records");
  std::vector<std::uint8_t> storage;
  ASSIGN_OR_RETURN(const ByteView body,
                   kafka::batch_body(header, batch, kafka::kConditionBatchBytesMax, storage));
  kafka::RecordReader reader(header, body);
  for (kafka::RecordView record;;) {
    ASSIGN_OR_RETURN(const bool has_record, reader.next(record));
    if (!has_record) return body.size();
    if (record.key) keys.push_back({storage::hash_key(*record.key), record.offset});
  }
}

}  // namespace

Result<ScannedKeys> scan_keys(storage::FileSystem& files, const KeyScan& scan,
                              storage::ReadMemory& memory) {
  ASSIGN_OR_RETURN(const storage::ReadResult read, storage::read_now(files, scan.read, memory));
  ScannedKeys scanned{scan.from, scan.from, {}, 0, read.loaded};
  std::size_t decompressed_bytes = 0;
  bool has_passed_end = false;
  for (const SharedBytes& piece : read.bytes.pieces()) {
    for (ByteView rest = piece.view(); !rest.empty();) {
      const kafka::BatchHeader header = kafka::read_batch_header(rest);
      has_passed_end = header.base_offset >= scan.end;
      if (has_passed_end) break;
      if (std::ssize(scanned.keys) >= kConditionBatchRecordsMax ||
          decompressed_bytes >= kafka::kConditionBatchBytesMax)
        return scanned;
      const auto added = add_keys_of_batch(header, rest.first(header.total_bytes()), scanned.keys);
      // The stored bytes match their checksums, so this must not look like corruption.
      if (!added && header.end_offset() > scan.needed_from) {
        return fail(ErrorCode::kInvalidRecord,
                    fmt::format("the batch at offset {} cannot be indexed: {}",
                                header.base_offset.value(), added.error().message));
      }
      if (!added) scanned.keys.clear();
      decompressed_bytes += added.value_or(kafka::kConditionBatchBytesMax);
      scanned.from = added ? std::min(scanned.from, header.base_offset) : header.end_offset();
      scanned.end = std::min(scan.end, header.end_offset());
      scanned.bytes += header.total_bytes();
      rest = rest.subspan(header.total_bytes());
    }
  }
  std::erase_if(scanned.keys, [&](const KeyAtOffset& key) { return key.offset >= scan.end; });
  // Compaction may have left no record at the last offsets of the range.
  if (has_passed_end || read.bytes.empty() ||
      (read.next_position >= scan.read.end && !scan.read.ends_early))
    scanned.end = scan.end;
  return scanned;
}

}  // namespace millrace::broker
