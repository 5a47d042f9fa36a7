#include "storage/tier/shared_object.h"

#include <algorithm>

#include "storage/tier/index_codec.h"
#include "storage/tier/manifest.h"
#include "storage/tier/part_trailer.h"

namespace millrace::storage {

namespace {

/// The positions in a row of the directory.
constexpr std::size_t kRowPartition = Uuid::kBytes;
constexpr std::size_t kRowEnd = kRowPartition + 4;
constexpr std::size_t kRowPosition = kRowEnd + 8;
constexpr std::size_t kRowStoredBytes = kRowPosition + 4;
constexpr std::size_t kRowBytes = kRowStoredBytes + 4;

void fill_directory_row(const TopicPartitionId& id, const TierEntry& manifest, std::uint8_t* row) {
  std::ranges::copy(id.topic_id.uuid().bytes(), row);
  store_be(row + kRowPartition, id.partition.value());
  store_be(row + kRowEnd, manifest.end.value());
  store_be(row + kRowPosition, static_cast<std::uint32_t>(manifest.position));
  store_be(row + kRowStoredBytes, manifest.stored_bytes);
}

/// Appends the partition's blocks, footer and manifest to `parts`, which follow `directory`.
Result<SharedManifest> append_partition(FileSystem& files, const SharedPlan& plan,
                                        const TierEntry& directory, BytesChain& parts) {
  UploadPlan upload = plan.upload;
  upload.name = directory.name;
  upload.position = directory.stored_bytes + parts.size();
  upload.previous = plan.base.end_state;
  ASSIGN_OR_RETURN(DataObject data, build_data_object(files, upload));
  TierIndex index{plan.base.entries, std::move(data.end_state)};
  index.entries.push_back(std::move(data.entry));
  truncate_manifest(index, plan.start);
  TierEntry entry = summarize(TierPart::kManifest, index.entries);
  entry.name = directory.name;
  entry.position = upload.position + data.body.size();
  // A copy, because a block shares the far larger buffer of its read.
  parts.append(SharedBytes::own(data.body.flatten()));
  parts.append(encode_index(index, entry));
  return SharedManifest{std::move(entry), std::move(index)};
}

}  // namespace

TierEntry directory_entry(const std::string& name, std::size_t partitions) {
  return {TierPart::kDirectory, name, 0,
          static_cast<std::uint32_t>(partitions * kRowBytes + kTrailerBytes)};
}

SharedObject build_shared_object(FileSystem& files, const std::string& name,
                                 std::span<const SharedPlan> plans, std::size_t bytes_max) {
  TierEntry directory = directory_entry(name, plans.size());
  std::vector<std::uint8_t> rows(plans.size() * kRowBytes);
  BytesChain parts;
  SharedObject object;
  for (std::size_t i = 0; i < plans.size(); ++i) {
    const auto& manifest = object.manifests.emplace_back(
        parts.size() < bytes_max ? append_partition(files, plans[i], directory, parts)
                                 : fail(ErrorCode::kWouldBlock, "the shared object is full"));
    if (manifest) fill_directory_row(plans[i].id, manifest->entry, &rows[i * kRowBytes]);
  }
  object.body = with_trailer(BytesChain(SharedBytes::own(std::move(rows))), directory);
  object.body.append(std::move(parts));
  return object;
}

Result<std::vector<TierEntry>> find_shared_manifests(const SharedBytes& stored,
                                                     const TierEntry& directory,
                                                     const TopicPartitionId& id) {
  ASSIGN_OR_RETURN(const SharedBytes content, without_trailer(stored, directory));
  std::vector<TierEntry> manifests;
  for (ByteView rows = content.view(); rows.size() >= kRowBytes; rows = rows.subspan(kRowBytes)) {
    if (!std::ranges::equal(rows.first(Uuid::kBytes), id.topic_id.uuid().bytes()) ||
        load_be<std::int32_t>(&rows[kRowPartition]) != id.partition.value())
      continue;
    const Offset end(load_be<std::int64_t>(&rows[kRowEnd]));
    manifests.push_back({TierPart::kManifest, directory.name,
                         load_be<std::uint32_t>(&rows[kRowPosition]),
                         load_be<std::uint32_t>(&rows[kRowStoredBytes]), end, end});
  }
  return manifests;
}

}  // namespace millrace::storage
