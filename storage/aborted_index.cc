#include "storage/aborted_index.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/crc32c.h"

namespace millrace::storage {

namespace {

static_assert(kAbortedEntryBytes == 2 + 4 * 8);
constexpr auto kEntriesOfFile = static_cast<std::ptrdiff_t>(kAbortedFileEntries);

}  // namespace

std::vector<std::uint8_t> encode_aborted(std::span<const AbortedTransaction> entries) {
  std::vector<std::uint8_t> bytes(entries.size() * kAbortedEntryBytes);
  std::uint8_t* at = bytes.data();
  for (const AbortedTransaction& entry : entries) {
    store_be(at + 2, entry.producer.value());
    store_be(at + 10, entry.first_offset.value());
    store_be(at + 18, entry.marker_offset.value());
    store_be(at + 26, entry.stable_end.value());
    at += kAbortedEntryBytes;
  }
  return bytes;
}

Result<std::vector<AbortedTransaction>> decode_aborted(ByteView bytes) {
  if (bytes.size() % kAbortedEntryBytes != 0)
    return fail(ErrorCode::kCorrupt, "a list of aborted transactions ends within an entry");
  std::vector<AbortedTransaction> entries;
  for (; !bytes.empty(); bytes = bytes.subspan(kAbortedEntryBytes)) {
    const auto number = [&](std::size_t at) { return load_be<std::int64_t>(bytes.data() + at); };
    const AbortedTransaction entry{ProducerId(number(2)), Offset(number(10)), Offset(number(18)),
                                   Offset(number(26))};
    if (!entries.empty() && entry.marker_offset <= entries.back().marker_offset)
      return fail(ErrorCode::kCorrupt, "aborted transactions are not in the order of markers");
    entries.push_back(entry);
  }
  return entries;
}

std::string AbortedFile::path(const std::string& directory) const {
  return fmt::format("{}/{:020}{}", directory, first_marker.value(), kAbortedFileSuffix);
}

std::ptrdiff_t AbortedIndex::filed_count() const {
  return std::ssize(files_) * kEntriesOfFile;
}

void AbortedIndex::add(const AbortedTransaction& aborted) {
  entries_.push_back(aborted);
}

void AbortedIndex::restore(const AbortedFile& file, std::span<const AbortedTransaction> entries) {
  CHECK(std::ssize(entries_) == filed_count() && entries.size() == kAbortedFileEntries);
  entries_.insert(entries_.end(), entries.begin(), entries.end());
  files_.push_back(file);
}

std::vector<AbortedTransaction> AbortedIndex::overlapping(Offset from, Offset end) const {
  std::vector<AbortedTransaction> found;
  for (auto at = std::ranges::lower_bound(entries_, from, {}, &AbortedTransaction::marker_offset);
       at != entries_.end(); ++at) {
    if (at->first_offset < end) found.push_back(*at);
    if (at->stable_end >= end) break;
  }
  return found;
}

std::vector<std::pair<AbortedFile, std::vector<std::uint8_t>>> AbortedIndex::take_full_files() {
  std::vector<std::pair<AbortedFile, std::vector<std::uint8_t>>> made;
  while (std::ssize(entries_) - filed_count() >= kEntriesOfFile) {
    const auto first = entries_.begin() + filed_count();
    const std::vector<AbortedTransaction> entries(first, first + kEntriesOfFile);
    auto bytes = encode_aborted(entries);
    files_.push_back({entries.front().marker_offset, entries.back().marker_offset, crc32c(bytes)});
    made.emplace_back(files_.back(), std::move(bytes));
  }
  return made;
}

std::vector<AbortedFile> AbortedIndex::truncate_from_start(Offset offset) {
  const auto kept = std::ranges::lower_bound(files_, offset, {}, &AbortedFile::last_marker);
  std::vector<AbortedFile> stale(files_.begin(), kept);
  entries_.erase(entries_.begin(), entries_.begin() + std::ssize(stale) * kEntriesOfFile);
  files_.erase(files_.begin(), kept);
  while (files_.empty() && !entries_.empty() && entries_.front().marker_offset < offset)
    entries_.pop_front();
  return stale;
}

void AbortedIndex::truncate_from_end(Offset end) {
  while (!entries_.empty() && entries_.back().marker_offset >= end) entries_.pop_back();
  while (filed_count() > std::ssize(entries_)) files_.pop_back();
}

std::vector<AbortedTransaction> AbortedIndex::unfiled() const {
  return {entries_.begin() + filed_count(), entries_.end()};
}

AbortedBatches::AbortedBatches(std::span<const AbortedTransaction> aborted) {
  for (const AbortedTransaction& each : aborted)
    by_marker_.emplace(std::pair(each.producer, each.marker_offset), each);
}

const AbortedTransaction* AbortedBatches::transaction_of(const kafka::BatchHeader& header) const {
  if (!header.is_transactional() || header.is_control()) return nullptr;
  const auto next = by_marker_.lower_bound({header.producer_id, header.base_offset});
  const bool is_inside = next != by_marker_.end() && next->second.producer == header.producer_id &&
                         next->second.first_offset <= header.base_offset;
  return is_inside ? &next->second : nullptr;
}

}  // namespace millrace::storage
