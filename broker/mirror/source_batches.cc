#include "broker/mirror/source_batches.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "broker/mirror/mirror_limits.h"
#include "broker/planted.h"
#include "proto/kafka/records/empty_batches.h"
#include "storage/log/replicated_run.h"

namespace millrace::broker {

namespace {

/// Kafka's log cleaner sets this attribute, and rewrites the timestamps, in a batch with
/// tombstones.
constexpr std::int16_t kDeleteHorizonBit = 0x40;
/// The position of the format version, which is the same in all formats.
constexpr std::size_t kMagicPosition = 16;

bool is_uncompacted(const kafka::BatchHeader& header) {
  return header.record_count == std::int64_t{header.last_offset_delta} + 1 &&
         (header.attributes & kDeleteHorizonBit) == 0;
}

Error corrupt_source_batch(std::int64_t offset, std::string_view why) {
  return {ErrorCode::kCorruptMessage,
          fmt::format("the source has sent a corrupt batch at offset {}: {}; elect another leader "
                      "there. As a last resort, delete the records there up to and including that "
                      "batch, which deletes their copies too",
                      offset, why)};
}

Result<std::optional<kafka::BatchView>> next_source_batch(kafka::BatchRun& run,
                                                          Offset high_watermark) {
  const ByteView rest = run.rest();
  if (rest.size() <= kMagicPosition) return std::nullopt;
  const std::int64_t offset = load_be<std::int64_t>(rest.data());
  if (rest[kMagicPosition] < 2) {
    return fail(
        ErrorCode::kUnsupportedForMessageFormat,
        fmt::format("the source has message format {} at offset {}, which Kafka wrote before "
                    "0.11; copying continues when the source has deleted these records",
                    rest[kMagicPosition], offset));
  }
  const auto corrupt = [&](std::string_view why) {
    return fail(corrupt_source_batch(offset, why));
  };
  auto batch = run.next();
  if (!batch) return corrupt(batch.error().message);
  if (!*batch) return batch;
  if (!kafka::batch_crc_holds((*batch)->header, (*batch)->bytes))
    return corrupt("it does not match its CRC-32C");
  if ((*batch)->header.base_offset >= high_watermark)
    return corrupt("it begins beyond the high watermark");
  if ((*batch)->header.last_offset_delta >= storage::kRelativeOffsetMax)
    return corrupt("it spans more offsets than a segment can hold");
  return batch;
}

void add_empty_batches(Offset from, Offset end, LeaderEpoch epoch, std::vector<SharedBytes>& to) {
  while (from < end) {
    kafka::BatchHeader header;
    header.base_offset = from;
    header.leader_epoch = epoch;
    header.last_offset_delta =
        static_cast<std::int32_t>(std::min(end - from, storage::kRelativeOffsetMax) - 1);
    header.base_timestamp = header.max_timestamp = kNoTimestamp;
    to.push_back(kafka::plain_empty_batch(header));
    from = header.end_offset();
  }
}

}  // namespace

SourceBatches check_source_batches(ByteView records, Offset high_watermark, bool is_first) {
  SourceBatches batches;
  for (kafka::BatchRun run(records); run.rest().size() >= sizeof(std::int64_t);) {
    // The CRC does not cover the base offset. That of the next batch, even of a partial one, shows
    // whether a gap is real.
    const Offset base(load_be<std::int64_t>(run.rest().data()));
    if (!batches.valid.empty() && base < batches.valid.back().header.end_offset()) {
      batches.valid.pop_back();  // the base offset of either may be wrong
      batches.error = corrupt_source_batch(base.value(), "it overlaps the batch before it");
      break;
    }
    const auto next = next_source_batch(run, high_watermark);
    if (!next) {
      batches.error = next.error();
    } else if (!*next && is_first && batches.valid.empty()) {
      batches.error = corrupt_source_batch(base.value(), "its length exceeds the response");
    }
    if (!next || !*next) break;
    batches.valid.push_back(**next);
  }
  return batches;
}

bool is_same_batch(const kafka::BatchHeader& copy, const kafka::BatchHeader& source) {
  if (source.record_count == 0) return true;  // an empty batch may stand for several others
  const auto identity = [](const kafka::BatchHeader& header) {
    return std::tuple(header.base_offset, header.last_offset_delta, header.producer_id,
                      header.producer_epoch, header.base_sequence, header.is_control(),
                      header.is_transactional());
  };
  if (identity(copy) != identity(source)) return false;
  return copy.crc == source.crc || !is_uncompacted(copy) || !is_uncompacted(source);
}

Result<SharedBytes> build_copies(std::span<const kafka::BatchView> batches, Offset from, Offset end,
                                 LeaderEpoch epoch, storage::ReadMemory& memory) {
  std::int64_t missing = end - from;
  for (const kafka::BatchView& batch : batches)
    missing -= batch.header.end_offset() - batch.header.base_offset;
  if (missing > kOffsetsInGapMax) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("the source skips {} offsets after offset {}; a mirror can skip {}",
                            missing, from.value(), kOffsetsInGapMax));
  }
  std::vector<SharedBytes> pieces;
  for (const kafka::BatchView& batch : batches) {
    add_empty_batches(from, batch.header.base_offset, epoch, pieces);
    pieces.emplace_back(nullptr, batch.bytes);
    from = batch.header.end_offset();
  }
  add_empty_batches(from, end, epoch, pieces);
  std::size_t size = 0;
  for (const SharedBytes& piece : pieces) size += piece.size();
  const std::shared_ptr<std::uint8_t[]> block = memory.block(size);
  std::uint8_t* next = block.get();
  for (const SharedBytes& piece : pieces) {
    std::ranges::copy(piece.view(), next);
    // The CRC does not cover the leader epoch.
    if (!planted(Bug::kSourceEpochKept))
      store_be(next + kafka::kBatchLengthPrefixBytes, epoch.value());
    next += piece.size();
  }
  return SharedBytes(block, ByteView(block.get(), size));
}

}  // namespace millrace::broker
