#pragma once

#include "base/random.h"
#include "storage/tier/object_names.h"
#include "storage/tier/object_store.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

/// A manifest that lists this many data objects moves them into a page.
inline constexpr std::size_t kPageEntries = 64;

struct EncodedManifest {
  TierEntry entry;
  TierIndex index;
  std::vector<ObjectRequest> puts;  // to be stored in this order; the last is the manifest
};

/// Drops the entries and epochs below `start`. Requires: an entry ends above `start`.
void truncate_manifest(TierIndex& index, Offset start);

/// Truncates the index, and moves its oldest data objects into new pages; never those in shared
/// objects. The manifest gets a name for `name_kind`.
EncodedManifest encode_manifest(TierIndex index, Offset start, const ObjectNamer& names,
                                TierPart name_kind = TierPart::kManifest);

}  // namespace millrace::storage
