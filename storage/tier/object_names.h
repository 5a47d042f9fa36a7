#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/random.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

/// Each store has an object here, which proves that a node can read the right bucket.
inline constexpr std::string_view kStoresPrefix = "stores/";
std::string store_object_name(const Uuid& store);

/// The beginnings of names.
std::string partition_prefix(const Uuid& store, const TopicPartitionId& id);
std::string shared_prefix(const Uuid& store);
std::string offset_lists_prefix(const Uuid& store);
std::string backups_prefix(const Uuid& store);

/// Makes the names of new objects.
struct ObjectNamer {
  std::string prefix;
  std::int64_t round = 0;
  Random& random;

  /// `number` is the first offset of a data object, the end of a manifest or page, the partition
  /// of an offset list, or the number of partitions in a shared object.
  [[nodiscard]] std::string next(TierPart kind, std::int64_t number) const;
};

struct ObjectName {
  TierPart kind = TierPart::kManifest;
  std::int64_t number = 0;
  std::int64_t round = 0;
};

/// Returns nothing unless an ObjectNamer has made the name.
std::optional<ObjectName> parse_object_name(std::string_view name);

enum class BackupKind : std::uint8_t { kComplete, kPartial, kDeletion };
std::string_view name_of(BackupKind kind);

/// The name of a backup says all that is needed to choose it without the cluster's metadata.
struct BackupName {
  Uuid store;
  TimestampMs time = kNoTimestamp;
  Offset number = kNoOffset;
  Offset image_end = kNoOffset;
  std::uint64_t ticket = 0;
  BackupKind kind = BackupKind::kComplete;

  [[nodiscard]] std::string to_string() const;
  static std::optional<BackupName> parse(std::string_view name);
};

/// The empty object with which a restored cluster stops the sweeps in `store`.
std::string claim_name(const Uuid& store);

/// The empty object that says that another cluster sweeps `store`, whatever its claims.
std::string adoption_name(const Uuid& store);

}  // namespace millrace::storage
