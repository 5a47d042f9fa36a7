#include "broker/share/dead_letters.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "broker/coordination/log_records.h"
#include "broker/limits.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::broker {

namespace {

/// A letter without its key, its value and the two names is smaller than this.
constexpr std::size_t kLetterOverheadBytes = 300;

struct OriginalRecord {
  std::optional<SharedBytes> key;
  std::optional<SharedBytes> value;

  [[nodiscard]] std::size_t bytes() const {
    return (key ? key->size() : 0) + (value ? value->size() : 0);
  }
};

struct OriginalRecords {
  std::map<Offset, OriginalRecord> by_offset;
  std::size_t bytes = 0;
  Offset end = kNoOffset;  // of the batches that were searched
};

bool overlaps(std::span<const ShareSnapshot::Run> runs, Offset first, Offset end) {
  const auto run = std::ranges::upper_bound(runs, first, {}, &ShareSnapshot::Run::end);
  return run != runs.end() && run->first < end;
}

Status copy_originals(const kafka::BatchHeader& header, ByteView batch,
                      std::span<const ShareSnapshot::Run> runs, OriginalRecords& into) {
  const auto copy = [](const std::optional<ByteView>& bytes) {
    return bytes ? std::optional(SharedBytes::copy_of(*bytes)) : std::nullopt;
  };
  std::vector<std::uint8_t> storage;
  ASSIGN_OR_RETURN(const ByteView body,
                   kafka::batch_body(header, batch, kDeadLetterSourceBytesMax, storage));
  into.bytes += body.size();
  kafka::RecordReader reader(header, body);
  for (kafka::RecordView record;;) {
    ASSIGN_OR_RETURN(const bool is_there, reader.next(record));
    if (!is_there) return {};
    if (overlaps(runs, record.offset, record.offset + 1))
      into.by_offset[record.offset] = {copy(record.key), copy(record.value)};
  }
}

/// A batch that cannot be decoded may be why its records were rejected. Their letters have only
/// headers.
OriginalRecords find_originals(const BytesChain& batches,
                               std::span<const ShareSnapshot::Run> runs) {
  OriginalRecords found;
  std::ignore =
      visit_batches(batches, Offset(0), [&](const kafka::BatchHeader& header, ByteView batch) {
        if (found.bytes >= kFetchResponseBytes) return Status();
        found.end = header.end_offset();
        if (!header.is_control() && overlaps(runs, header.base_offset, header.end_offset()) &&
            !copy_originals(header, batch, runs, found))
          found.bytes += kFetchResponseBytes;
        return Status();
      });
  return found;
}

void add_letter(const DeadLetterSource& source, const ShareSnapshot::Run& run, Offset offset,
                const OriginalRecord& original, TimestampMs now, kafka::BatchBuilder& builder) {
  const auto view = [](const std::optional<SharedBytes>& bytes) {
    return bytes ? std::optional(bytes->view()) : std::nullopt;
  };
  const std::string partition = to_string(source.partition);
  const std::string offset_text = to_string(offset);
  const std::string count = std::to_string(run.delivery_count);
  const std::string_view message = run.cause == DeadLetterCause::kRejected
                                       ? "Offset rejected by client."
                                       : "Offset delivery count exceeded the threshold.";
  const std::array<kafka::BatchBuilder::Header, 6> headers{
      {{"__dlq.errors.topic", as_bytes(source.topic)},
       {"__dlq.errors.partition", as_bytes(partition)},
       {"__dlq.errors.offset", as_bytes(offset_text)},
       {"__dlq.errors.group", as_bytes(source.group)},
       {"__dlq.errors.delivery.count", as_bytes(count)},
       {"__dlq.errors.message", as_bytes(message)}}};
  builder.add(now, view(original.key), view(original.value), headers);
}

}  // namespace

DeadLetterBatch make_dead_letters(const DeadLetterSource& source,
                                  std::span<const ShareSnapshot::Run> runs,
                                  const BytesChain* originals, std::size_t bytes_max,
                                  TimestampMs now) {
  OriginalRecords found;
  if (originals != nullptr) found = find_originals(*originals, runs);
  const std::size_t overhead =
      kafka::kBatchHeaderBytes + kLetterOverheadBytes + source.topic.size() + source.group.size();
  kafka::BatchBuilder builder;
  for (const ShareSnapshot::Run& run : runs) {
    for (Offset offset = run.first; offset < run.end; offset = offset + 1) {
      OriginalRecord& original = found.by_offset[offset];
      if (overhead + original.bytes() > bytes_max) original = {};
      const bool is_unread = originals != nullptr && offset >= found.end;
      if (builder.record_count() > 0 &&
          (is_unread || builder.body_bytes() + overhead + original.bytes() > bytes_max))
        return {builder.build(), offset};
      add_letter(source, run, offset, original, now, builder);
    }
  }
  return {builder.build(), runs.back().end};
}

}  // namespace millrace::broker
