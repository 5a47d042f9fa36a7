#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/random.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

/// The object that proves that a node can read the store.
std::string store_object_name(const Uuid& store);
/// The beginning of the names of a partition's objects.
std::string partition_prefix(const Uuid& store, const TopicPartitionId& id);
/// `offset` is the first of a data object, or the end of a manifest or page.
std::string new_object_name(const std::string& prefix, TierPart kind, Offset offset,
                            Random& random);
/// Returns nothing unless this is the name of a manifest.
std::optional<Offset> end_of_manifest(std::string_view name);

}  // namespace millrace::storage
