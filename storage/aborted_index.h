#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/batch_header.h"

/// The aborted transactions of a log. Layout of the files: docs/formats/transactions.md.
namespace millrace::storage {

struct AbortedTransaction {
  ProducerId producer;
  Offset first_offset;
  Offset marker_offset;
  Offset stable_end;  // no transaction with a later marker begins below it
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

inline constexpr std::size_t kAbortedEntryBytes = 34;
/// The number of entries in one file. A remainder is stored in the producer snapshot.
inline constexpr std::size_t kAbortedFileEntries = 1024;
inline constexpr const char* kAbortedFileSuffix = ".txnindex";

std::vector<std::uint8_t> encode_aborted(std::span<const AbortedTransaction> entries);
/// Errors: kCorrupt.
Result<std::vector<AbortedTransaction>> decode_aborted(ByteView bytes);

/// A file of kAbortedFileEntries entries, as a producer snapshot names it.
struct AbortedFile {
  Offset first_marker;
  Offset last_marker;
  std::uint32_t crc = 0;

  [[nodiscard]] std::string path(const std::string& directory) const;
  friend bool operator==(const AbortedFile&, const AbortedFile&) = default;
};

/// Owned by the ProducerState. 32 bytes of memory for each aborted transaction that the log has.
///
/// Invariants:
///  1. Entries are sorted by marker offset.
///  2. The first files().size() * kAbortedFileEntries entries are those of the files.
class AbortedIndex {
 public:
  /// Requires: the transaction's marker comes after those of all other entries.
  void add(const AbortedTransaction& aborted);
  /// Requires: every entry so far is in a file; `entries` are those of `file`.
  void restore(const AbortedFile& file, std::span<const AbortedTransaction> entries);

  /// Returns the aborted transactions that may have records in [from, end).
  [[nodiscard]] std::vector<AbortedTransaction> overlapping(Offset from, Offset end) const;

  /// Returns a new file, with its content, for each kAbortedFileEntries entries that are in no file
  /// yet. The caller writes the files.
  std::vector<std::pair<AbortedFile, std::vector<std::uint8_t>>> take_full_files();
  /// Removes the entries with a marker below `offset`, unless their file also has later ones.
  /// Returns the files that are no longer needed.
  std::vector<AbortedFile> truncate_from_start(Offset offset);
  /// Removes the entries with a marker at or after `end`.
  void truncate_from_end(Offset end);

  [[nodiscard]] std::uint64_t bytes() const { return entries_.size() * sizeof(AbortedTransaction); }
  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] const std::vector<AbortedFile>& files() const { return files_; }
  /// The entries that are in no file.
  [[nodiscard]] std::vector<AbortedTransaction> unfiled() const;

 private:
  [[nodiscard]] std::ptrdiff_t filed_count() const;

  std::deque<AbortedTransaction> entries_;
  std::vector<AbortedFile> files_;
};

/// Finds the batches that belong to a given set of aborted transactions.
class AbortedBatches {
 public:
  explicit AbortedBatches(std::span<const AbortedTransaction> aborted);

  /// Returns null for a marker, and for a batch that belongs to none of the transactions.
  [[nodiscard]] const AbortedTransaction* transaction_of(const kafka::BatchHeader& header) const;

 private:
  std::map<std::pair<ProducerId, Offset>, AbortedTransaction> by_marker_;
};

}  // namespace millrace::storage
