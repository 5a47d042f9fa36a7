#include "storage/tier/manifest.h"

#include <algorithm>

#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"

namespace millrace::storage {

void truncate_manifest(TierIndex& index, Offset start) {
  std::erase_if(index.entries, [&](const TierEntry& each) { return each.end <= start; });
  index.end_state.epochs.truncate_from_start(start);
}

EncodedManifest encode_manifest(TierIndex index, Offset start, const ObjectNamer& names,
                                TierPart name_kind) {
  std::vector<ObjectRequest> puts;
  const auto add_put = [&](TierPart kind, const TierIndex& content) {
    TierEntry entry = summarize(kind, content.entries);
    entry.name = names.next(kind == TierPart::kManifest ? name_kind : kind, entry.end.value());
    puts.push_back({ObjectOperation::kPut, entry.name, encode_index(content, entry)});
    return entry;
  };
  truncate_manifest(index, start);
  std::vector<TierEntry>& entries = index.entries;
  const auto move_into_page = [&](auto first, auto last) {
    *first = add_put(TierPart::kPage, {{first, last}});
    return entries.erase(first + 1, last);
  };
  // Footers precede a page if the first page was opened, to replace one of its objects.
  const auto page = std::ranges::find(entries, TierPart::kPage, &TierEntry::kind);
  if (page != entries.begin() && page != entries.end()) move_into_page(entries.begin(), page);
  constexpr auto kCount = static_cast<std::ptrdiff_t>(kPageEntries);
  for (auto first = std::ranges::find(entries, TierPart::kFooter, &TierEntry::kind);
       entries.end() - first >= kCount &&
       std::ranges::none_of(first, first + kCount, &TierEntry::is_shared);)
    first = move_into_page(first, first + kCount);
  TierEntry entry = add_put(TierPart::kManifest, index);
  return {std::move(entry), std::move(index), std::move(puts)};
}

}  // namespace millrace::storage
