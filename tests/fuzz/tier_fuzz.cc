// Fuzzes the parts of tiered storage behind their checksum. The input changes bytes of a valid
// part. An index that is accepted leads to its offsets, and a block that is accepted can be read.

#include "proto/kafka/records/batch_builder.h"
#include "storage/tier/backup_codec.h"
#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"
#include "storage/tier/part_trailer.h"
#include "storage/tier/shared_object.h"
#include "storage/tier/tier_block.h"

using namespace millrace;
using namespace millrace::storage;

namespace {

BytesChain valid_part(TierEntry& entry, std::size_t value_bytes) {
  if (entry.kind != TierPart::kBlock) {
    const auto kind = static_cast<TierPart>(static_cast<int>(entry.kind) + 1);
    return encode_index({{{kind, entry.name, 0, 50, Offset(0), Offset(1)},
                          {kind, entry.name, 50, 50, Offset(1), Offset(2)}}},
                        entry);
  }
  kafka::BatchBuilder builder({.producer_id = kNoProducerId});
  for (int i = 0; i < 2; ++i)
    builder.add(TimestampMs(1), as_bytes("k"), as_bytes(std::string(value_bytes, 'v')));
  const TierBlock block{builder.build(), {{ProducerId(1), Offset(0), Offset(5), Offset(6)}}};
  entry.record_bytes = block.batches.size();
  kafka::ZstdCompressor zstd;
  return encode_block(block, entry, zstd);
}

/// The entries of a backup are those of the metadata log, which has its own fuzzer.
void fuzz_backup_objects(ByteView input) {
  const auto stored_as = [&](TierPart kind) {
    TierEntry entry{kind, "a"};
    return SharedBytes::own(with_trailer(BytesChain(SharedBytes::copy_of(input)), entry).flatten());
  };
  if (const auto backup = decode_backup(stored_as(TierPart::kBackup), "a"))
    CHECK(decode_backup(SharedBytes::own(encode_backup(*backup, "b").flatten()), "b").value() ==
          *backup);
  if (const auto groups = decode_offset_list(stored_as(TierPart::kOffsetList), "a"))
    CHECK(decode_offset_list(SharedBytes::own(encode_offset_list(*groups, "b").body.flatten()), "b")
              .value() == *groups);
  CHECK(find_shared_manifests(stored_as(TierPart::kDirectory), {TierPart::kDirectory, "a"}, {}));
  const std::string name = backups_prefix(Uuid({1})) + std::string(as_text(input));
  if (const auto parsed = parse_object_name(name + ".data")) CHECK(parsed->round >= 0);
  if (const auto parsed = BackupName::parse(name + "-0000000000000001.partial"))
    CHECK(parsed->image_end >= Offset(0));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  fuzz_backup_objects({data, size});
  TierEntry entry{.kind = static_cast<TierPart>(data[0] % 4), .name = "a", .end = Offset(2)};
  const SharedBytes valid = SharedBytes::own(valid_part(entry, data[1]).flatten());
  std::vector<std::uint8_t> content = BytesChain(without_trailer(valid, entry).value()).flatten();
  for (std::size_t i = 2; i + 1 < size; i += 2) content[data[i] % content.size()] = data[i + 1];
  if (size % 2 == 1) content.resize(data[size - 1]);
  const SharedBytes stored =
      SharedBytes::own(with_trailer(BytesChain(SharedBytes::own(content)), entry).flatten());
  if (entry.kind == TierPart::kBlock) {
    const auto block = decode_block(stored, entry);
    CHECK(block || stored != valid);
    if (block)
      CHECK(read_block(*block, {{}, nullptr, Offset(1), entry.end, 1, 0, 0, 0, nullptr}).next ==
            entry.end);
    return 0;
  }
  const auto index = decode_index(stored, entry);
  CHECK(index || stored != valid);
  if (index) CHECK(index->entries_from(Offset(1)).front().kind > entry.kind);
  return 0;
}
