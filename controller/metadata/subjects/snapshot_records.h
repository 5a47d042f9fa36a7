#pragma once

#include <utility>
#include <vector>

#include "controller/metadata/item_hash.h"
#include "controller/metadata/snapshot.h"

namespace millrace::controller {

/// Collects the records that make an image again, in transactions of at most kSnapshotRecordsMax.
class SnapshotRecords {
 public:
  void add(MetadataRecord record) {
    if (parts_.empty() || parts_.back().size() >= kSnapshotRecordsMax) parts_.emplace_back();
    parts_.back().push_back(std::move(record));
  }
  std::vector<MetadataTransaction> take() { return std::move(parts_); }

 private:
  std::vector<MetadataTransaction> parts_;
};

/// The `hash` of a RecordKind whose items are hashed with hash_of_record(), as all new ones are.
template <class Record>
std::uint64_t hash_of_snapshot(const MetadataImage& image) {
  SnapshotRecords records;
  Record::kKind.snapshot(image, records);
  std::uint64_t sum = 0;
  for (const MetadataTransaction& part : records.take()) {
    for (const MetadataRecord& record : part) sum += hash_of_record(record);
  }
  return sum;
}

}  // namespace millrace::controller
