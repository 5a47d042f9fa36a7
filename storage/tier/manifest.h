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

/// Drops the entries below `start`, and moves the oldest data objects into new pages. Requires: an
/// entry ends above `start`.
EncodedManifest encode_manifest(TierIndex index, Offset start, const ObjectNamer& names);

}  // namespace millrace::storage
