#include "storage/tier/tier_block.h"

#include <array>

#include "proto/kafka/records/compression.h"
#include "storage/tier/part_trailer.h"

namespace millrace::storage {

namespace {

constexpr std::size_t kBlockHeaderBytes = 1 + 4;
constexpr int kBlockZstdLevel = 1;

bool has_uncompressed_records(ByteView batches) {
  while (!batches.empty()) {
    const kafka::BatchHeader header = kafka::read_batch_header(batches);
    if (header.compression_id() == 0 && !header.is_control()) return true;
    batches = batches.subspan(header.total_bytes());
  }
  return false;
}

/// The result is verified, because it may become the only copy of the records.
std::optional<SharedBytes> try_compress_block(ByteView batches, kafka::ZstdCompressor& zstd) {
  if (!has_uncompressed_records(batches)) return std::nullopt;
  const std::vector<std::uint8_t> compressed = zstd.compress(batches, kBlockZstdLevel);
  if (compressed.size() > batches.size() - batches.size() / 16 ||
      kafka::decompressed_bytes_max(compressed.size()) < batches.size() ||
      !zstd.decompresses_to(compressed, batches))
    return std::nullopt;
  return SharedBytes::copy_of(compressed);
}

/// The first batch may begin below the entry, if the log start offset was inside it.
Status check_block_batches(ByteView batches, const TierEntry& entry) {
  if (batches.size() != entry.record_bytes) return corrupt_part(entry, "it has the wrong size");
  Offset end(0);
  while (!batches.empty()) {
    const auto header = kafka::parse_batch_header(batches);
    if (!header || !kafka::batch_crc_holds(*header, batches) || header->base_offset < end ||
        header->end_offset() <= entry.begin)
      return corrupt_part(entry, "it has an invalid batch");
    end = header->end_offset();
    batches = batches.subspan(header->total_bytes());
  }
  if (end != entry.end) return corrupt_part(entry, "it has other offsets than expected");
  return {};
}

}  // namespace

BytesChain encode_block(const TierBlock& block, TierEntry& entry, kafka::ZstdCompressor& zstd) {
  const std::optional<SharedBytes> compressed = try_compress_block(block.batches.view(), zstd);
  std::array<std::uint8_t, kBlockHeaderBytes> header{static_cast<std::uint8_t>(
      compressed ? kafka::Compression::kZstd : kafka::Compression::kNone)};
  store_be(header.data() + 1, static_cast<std::uint32_t>(block.aborted.size()));
  BytesChain content(SharedBytes::copy_of(header));
  content.append(SharedBytes::own(encode_aborted(block.aborted)));
  content.append(compressed.value_or(block.batches));
  return with_trailer(std::move(content), entry);
}

Result<TierBlock> decode_block(const SharedBytes& stored, const TierEntry& entry) {
  ASSIGN_OR_RETURN(const SharedBytes content, without_trailer(stored, entry));
  if (content.size() < kBlockHeaderBytes) return corrupt_part(entry, "it is too short");
  const auto codec = kafka::compression_from_id(content.data()[0]);
  const std::size_t aborted_bytes = load_be<std::uint32_t>(content.data() + 1) * kAbortedEntryBytes;
  const ByteView body = content.view().subspan(kBlockHeaderBytes);
  if (!codec || aborted_bytes > body.size()) return corrupt_part(entry, "its header is invalid");
  auto aborted = decode_aborted(body.first(aborted_bytes));
  if (!aborted) return corrupt_part(entry, aborted.error().message);
  TierBlock block{{}, std::move(*aborted)};
  if (*codec == kafka::Compression::kNone) {
    block.batches = SharedBytes::copy_of(body.subspan(aborted_bytes));
  } else {
    auto batches = kafka::decompress(*codec, body.subspan(aborted_bytes), entry.record_bytes);
    if (!batches) return corrupt_part(entry, batches.error().message);
    block.batches = SharedBytes::own(std::move(*batches));
  }
  RETURN_IF_ERROR(check_block_batches(block.batches.view(), entry));
  return block;
}

ReadResult read_block(const TierBlock& block, const ReadPlan& plan) {
  ReadResult read{{}, plan.from, 0, nullptr};
  ByteView batches = block.batches.view();
  std::size_t bytes = 0;
  while (bytes < batches.size()) {
    const kafka::BatchHeader header = kafka::read_batch_header(batches.subspan(bytes));
    if (header.end_offset() <= plan.from) {
      batches = batches.subspan(header.total_bytes());
      continue;
    }
    const std::uint64_t bytes_max = bytes == 0 ? plan.first_batch_bytes_max : plan.max_bytes;
    if (header.base_offset >= plan.limit || bytes + header.total_bytes() > bytes_max) break;
    bytes += header.total_bytes();
    read.next = header.end_offset();
    read.has_empty_batch = read.has_empty_batch || header.record_count == 0;
  }
  read.bytes = BytesChain(SharedBytes::copy_of(batches.first(bytes)));
  read.memory_bytes = bytes;
  return read;
}

}  // namespace millrace::storage
