#include "cli/records/text_lines.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/utf8.h"

namespace millrace::cli {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
/// The number of bytes that are read first to detect the encoding.
constexpr std::size_t kLookBytes = 8;
/// At most this much of the first line is examined.
constexpr std::size_t kFirstLineBytesMax = 1 << 20;

/// Latin letters in UTF-16 are every second byte, with zeros between them. Requires: whole pairs.
bool has_zeros_between(std::string_view start) {
  bool is_little = start.size() >= 4;
  bool is_big = is_little;
  for (std::size_t at = 0; at < start.size(); at += 2) {
    is_little = is_little && start[at] != '\0' && start[at + 1] == '\0';
    is_big = is_big && start[at] == '\0' && start[at + 1] != '\0';
  }
  return is_little || is_big;
}

/// UTF-16 in other scripts is recognisable only by its two-byte line end. `peek` returns the byte
/// after `start`, and blocks until it arrives.
template <class Peek>
bool ends_in_pair(std::string_view start, Peek peek) {
  const auto end = start.find('\n');
  if (end == std::string_view::npos || end == 0 || is_utf8(start.substr(0, end))) return false;
  if (end % 2 == 1) return start[end - 1] == '\0';
  return (end + 1 < start.size() ? start[end + 1] : peek()) == '\0';
}

}  // namespace

Answer<void> TextLines::check_encoding() {
  auto* const buffer = in_.rdbuf();
  // Do not wait for more input after a typed line. An LF among zero bytes may be half of a UTF-16
  // character, and does not count.
  const auto is_typed_line = [&] {
    return start_.ends_with('\n') && start_.find('\0') == std::string::npos;
  };
  const auto take = [&] {
    const int c = buffer->sbumpc();
    if (c != std::istream::traits_type::eof()) start_ += static_cast<char>(c);
    return c != std::istream::traits_type::eof();
  };
  while (start_.size() < kLookBytes && !is_typed_line() && take()) {
  }
  bool is_utf16 = start_.starts_with("\xff\xfe") || start_.starts_with("\xfe\xff") ||
                  has_zeros_between(std::string_view(start_).substr(0, start_.size() / 2 * 2));
  if (!is_utf16) {
    bool has_end = start_.find('\n') != std::string::npos;
    while (!has_end && start_.size() < kFirstLineBytesMax && take())
      has_end = start_.back() == '\n';
    is_utf16 = ends_in_pair(start_, [&] { return buffer->sgetc(); });
  }
  if (is_utf16) {
    return problem({ExitCode::kUsage, "INVALID_INPUT", "",
                    "standard input is UTF-16 text, of which single bytes would become records",
                    "save it as UTF-8, or let iconv -f UTF-16 -t UTF-8 do it; --format raw takes "
                    "bytes as they are"});
  }
  if (start_.starts_with(kUtf8Mark)) start_.erase(0, kUtf8Mark.size());
  return {};
}

LineRead TextLines::next(std::string& line) {
  if (cr_text_) return next_of_cr_text(line);
  const bool is_first = std::exchange(is_first_, false);
  const auto end = start_.find('\n');
  line = start_.substr(0, end);
  bool has_end = end != std::string::npos;
  start_.erase(0, has_end ? end + 1 : end);
  if (!has_end) {
    std::string rest;
    const auto read = read_line(in_, rest, kInputRecordBytesMax, &has_end);
    if (read == LineRead::kTooLong || (read == LineRead::kEnd && line.empty())) return read;
    line += rest;
  }
  if (has_end && line.ends_with('\r')) line.pop_back();
  if (has_end || !is_first || line.find('\r') == std::string::npos) return LineRead::kLine;
  cr_text_ = std::move(line);
  return next_of_cr_text(line);
}

LineRead TextLines::next_of_cr_text(std::string& line) {
  if (read_ >= cr_text_->size()) return LineRead::kEnd;
  const auto end = std::min(cr_text_->find('\r', read_), cr_text_->size());
  line = cr_text_->substr(read_, end - read_);
  read_ = end + 1;
  return LineRead::kLine;
}

}  // namespace millrace::cli
