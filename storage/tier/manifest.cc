#include "storage/tier/manifest.h"

#include <algorithm>

#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"

namespace millrace::storage {

EncodedManifest encode_manifest(TierIndex index, Offset start, const ObjectNamer& names) {
  std::vector<ObjectRequest> puts;
  const auto add_put = [&](TierPart kind, const TierIndex& content) {
    TierEntry entry = summarize(kind, content.entries);
    entry.name = names.next(kind, entry.end.value());
    puts.push_back({ObjectOperation::kPut, entry.name, encode_index(content, entry)});
    return entry;
  };
  std::vector<TierEntry>& entries = index.entries;
  std::erase_if(entries, [&](const TierEntry& each) { return each.end <= start; });
  index.end_state.epochs.truncate_from_start(start);
  constexpr auto kCount = static_cast<std::ptrdiff_t>(kPageEntries);
  for (auto first = std::ranges::find(entries, TierPart::kFooter, &TierEntry::kind);
       entries.end() - first >= kCount;) {
    *first = add_put(TierPart::kPage, {{first, first + kCount}});
    first = entries.erase(first + 1, first + kCount);
  }
  TierEntry entry = add_put(TierPart::kManifest, index);
  return {std::move(entry), std::move(index), std::move(puts)};
}

}  // namespace millrace::storage
