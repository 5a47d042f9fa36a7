#include "storage/writer/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/reused_vector.h"
#include "storage/read_ahead.h"
#include "storage/whole_file.h"
#include "storage/writer/journal_codec.h"

namespace millrace::storage {

namespace {

constexpr std::size_t kHalves = 2;
/// There while the journal begins with a record: one that has none then has lost them.
constexpr const char* kBegunFile = "/journal.begun";
constexpr std::size_t kScanStepBytes = 1 << 20;

std::string half_path(const std::string& directory, std::size_t half) {
  // Not "journal-0": that would be the directory of a topic named journal.
  return fmt::format("{}/journal.{}", directory, half);
}

struct Found {
  JournalHeader header;
  JournalRecord record;
};

/// The records of one of the two files.
struct Half {
  std::vector<Found> records;
  bool broken_inside = false;  // a later record of the same filling follows a bad one
  bool starts_whole = false;   // its first record is the first that was written
  bool is_nearly_full = false;

  [[nodiscard]] std::uint64_t filling() const {
    return records.empty() ? 0 : records.front().header.filling;
  }
};

class HalfReader {
 public:
  HalfReader(File& file, std::uint64_t size) : file_(file), ahead_(file), size_(size) {}

  Result<Half> run() {
    Half half;
    std::uint64_t position = 0;
    for (;;) {
      ASSIGN_OR_RETURN(auto found, at(position));
      if (!found || (!half.records.empty() && !follows(half.records.back().header, found->header)))
        break;
      position += found->header.padded_bytes();
      half.records.push_back(std::move(*found));
    }
    half.starts_whole = !half.records.empty();
    half.is_nearly_full = position > size_ / 2;
    ASSIGN_OR_RETURN(half.broken_inside, later_one(half, position));
    return half;
  }

 private:
  static bool may_follow(const Half& half, const JournalHeader& later) {
    if (half.records.empty()) return true;
    const JournalHeader& last = half.records.back().header;
    return later.filling == last.filling && later.sequence > last.sequence;
  }
  static bool follows(const JournalHeader& before, const JournalHeader& after) {
    return after.filling == before.filling && after.sequence == before.sequence + 1;
  }

  Result<std::optional<Found>> at(std::uint64_t position) {
    std::vector<std::uint8_t> head(kJournalHeaderBytes);
    if (position + head.size() > size_) return std::optional<Found>();
    ahead_.reach(position, head.size());
    RETURN_IF_ERROR(file_.read_at(position, head));
    const auto header = decode_journal_header(head);
    if (!header || header->total_bytes() > size_ - position) return std::optional<Found>();
    std::vector<std::uint8_t> bytes(header->total_bytes());
    ASSIGN_OR_RETURN(const auto got, file_.read_at(position, bytes));
    if (got < bytes.size()) return std::optional<Found>();
    auto record = decode_journal_record(*header, SharedBytes::own(std::move(bytes)));
    if (!record) return std::optional<Found>();
    return std::optional(Found{*header, std::move(*record)});
  }

  /// Looks for a whole record of the same filling behind the place where reading stopped; adds what
  /// it finds, so that as much as possible is redone.
  Result<bool> later_one(Half& half, std::uint64_t position) {
    std::vector<std::uint8_t> step(kScanStepBytes);
    bool broken = false;
    while (position + kJournalHeaderBytes <= size_) {
      ASSIGN_OR_RETURN(const auto got, file_.read_at(position, step));
      if (got < kJournalHeaderBytes) break;
      std::uint64_t next = position +
                           (got - kJournalHeaderBytes) / kJournalAlignment * kJournalAlignment +
                           kJournalAlignment;
      for (std::size_t i = 0; i + kJournalHeaderBytes <= got; i += kJournalAlignment) {
        const auto header = decode_journal_header(ByteView(step).subspan(i));
        if (!header || !may_follow(half, *header)) continue;
        ASSIGN_OR_RETURN(auto found, at(position + i));
        if (!found) continue;
        broken = true;
        next = position + i + found->header.padded_bytes();
        half.records.push_back(std::move(*found));
        break;
      }
      position = next;
    }
    return broken;
  }

  File& file_;
  ReadAhead ahead_;
  std::uint64_t size_;
};

Result<std::optional<Half>> read_half(FileSystem& files, const std::string& path) {
  auto file = files.open(path, OpenMode::kRead);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::optional<Half>();
  if (!file) return fail(file.error());
  ASSIGN_OR_RETURN(const auto size, (*file)->size());
  ASSIGN_OR_RETURN(Half half, HalfReader(**file, size).run());
  return std::optional(std::move(half));
}

/// The number of a file's filling; 0 when it has no record.
Result<std::uint64_t> filling_of(File& file) {
  std::vector<std::uint8_t> head(kJournalHeaderBytes);
  ASSIGN_OR_RETURN(const auto got, file.read_at(0, head));
  const auto header = got == head.size() ? decode_journal_header(head) : std::nullopt;
  return header ? header->filling : 0;
}

/// Emptied by length: nothing of an earlier life can be read as a record afterwards.
Status make_empty(File& file, std::uint64_t bytes) {
  RETURN_IF_ERROR(file.truncate(0));
  if (auto allocated = file.allocate(0, bytes, false); !allocated) {
    if (allocated.error().code != ErrorCode::kNoSpace) return allocated;
    // A partial allocation fills the disk, so the node would not start with a lower setting either.
    RETURN_IF_ERROR(file.truncate(0));
    return fail(ErrorCode::kNoSpace,
                fmt::format("{}; each of the two journal files takes {} bytes: free that much, or "
                            "set millrace.journal.bytes lower",
                            allocated.error().message, bytes));
  }
  return file.sync();
}

/// What was found behind a bad first record. A power cut while the file began to be filled anew
/// leaves such records of the filling before the other file's: they were durable elsewhere.
bool is_being_replaced(const Half& half, const Half& other) {
  return half.broken_inside && half.filling() + 1 == other.filling() && other.is_nearly_full;
}

}  // namespace

void JournalExtent::cut(std::uint64_t size, Offset end) {
  std::uint64_t left = size - std::min(size, position);
  if (left >= bytes.size()) return;
  BytesChain kept;
  for (const SharedBytes& piece : bytes.pieces()) {
    const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(left, piece.size()));
    kept.append(piece.slice(0, count));
    left -= count;
  }
  bytes = std::move(kept);
  end_offset = std::min(end_offset, end);
}

Result<JournalContents> read_journal(FileSystem& files, const std::string& directory) {
  std::vector<Half> halves;
  for (std::size_t i = 0; i < kHalves; ++i) {
    ASSIGN_OR_RETURN(auto half, read_half(files, half_path(directory, i)));
    if (half && !half->records.empty()) halves.push_back(std::move(*half));
  }
  JournalContents contents;
  ASSIGN_OR_RETURN(const bool has_begun, files.exists(directory + kBegunFile));
  if (halves.empty() && has_begun)
    contents.damage = fmt::format("the journal of {} has lost all its records", directory);
  std::sort(halves.begin(), halves.end(), [](const Half& a, const Half& b) {
    return a.records.front().header.filling < b.records.front().header.filling;
  });
  if (halves.size() == kHalves && !halves[0].starts_whole &&
      is_being_replaced(halves[0], halves[1]))
    halves.erase(halves.begin());
  for (std::size_t i = 0; i < halves.size(); ++i) {
    const bool gap = i > 0 && halves[i].records.front().header.sequence !=
                                  halves[i - 1].records.back().header.sequence + 1;
    if (halves[i].broken_inside || gap) {
      contents.damage =
          fmt::format("the journal of {} has a damaged record among good ones", directory);
    }
    for (auto& found : halves[i].records) {
      if (!found.record.empty()) contents.records.push_back(std::move(found.record));
    }
  }
  return contents;
}

Result<Journal> Journal::create(FileSystem& files, const std::string& directory,
                                std::uint64_t bytes) {
  Journal journal;
  journal.half_bytes_ =
      std::max(bytes, kJournalBytesMin) / kHalves / kJournalAlignment * kJournalAlignment;
  RETURN_IF_ERROR(remove_if_there(files, directory + kBegunFile));
  RETURN_IF_ERROR(files.sync_directory(directory));
  std::array<std::uint64_t, kHalves> fillings{};
  for (std::size_t i = 0; i < kHalves; ++i) {
    ASSIGN_OR_RETURN(journal.files_[i],
                     files.open(half_path(directory, i), OpenMode::kCreateReadWrite));
    ASSIGN_OR_RETURN(fillings[i], filling_of(*journal.files_[i]));
  }
  // The older one first: a power cut between the two must not leave records whose cuts are gone.
  const std::size_t older = fillings[1] < fillings[0] ? 1 : 0;
  for (const std::size_t i : {older, 1 - older})
    RETURN_IF_ERROR(make_empty(*journal.files_[i], journal.half_bytes_));
  RETURN_IF_ERROR(files.sync_directory(directory));
  RETURN_IF_ERROR(journal.append({}));
  RETURN_IF_ERROR(replace_whole_file(files, directory + kBegunFile, as_bytes("1\n")));
  return journal;
}

bool Journal::has_room(std::uint64_t bytes) const {
  return position_ + bytes <= half_bytes_ || (other_free_ && bytes <= half_bytes_);
}

void JournalRecord::clear(std::size_t kept_max) {
  clear_keeping(extents, kept_max);
  clear_keeping(sums, kept_max);
  clear_keeping(ends, kept_max);
  clear_keeping(cuts, 0);
  clear_keeping(starts, 0);
  clear_keeping(restarts, 0);
  clear_keeping(compactions, 0);
}

Status Journal::append(const JournalRecord& record) {
  const std::uint64_t padded = journal_bytes(record);
  CHECK(has_room(padded));
  if (position_ + padded > half_bytes_) {
    current_ = 1 - current_;
    position_ = 0;
    ++filling_;
    other_free_ = false;
  }
  const BytesChain chain = encode_journal_record(record, filling_, sequence_);
  RETURN_IF_ERROR(files_[current_]->write_at(position_, chain.views()));
  RETURN_IF_ERROR(files_[current_]->sync());
  position_ += padded;
  ++sequence_;
  return {};
}

void Journal::release_before(std::uint64_t filling) {
  if (filling >= filling_) other_free_ = true;
}

}  // namespace millrace::storage
