#pragma once

#include <cstdint>
#include <istream>
#include <optional>
#include <string>

#include "cli/problem.h"
#include "cli/records/line_reader.h"

namespace millrace::cli {

/// The lines of a text as people save it: with or without a byte-order mark, ended as on Linux
/// (LF), Windows (CR LF) or old Macs (CR alone, where the whole text has no LF). One thread.
class TextLines {
 public:
  explicit TextLines(std::istream& in) : in_(in) {}

  /// Call once, before next(). Problems: the text is UTF-16, which cannot be split at single bytes.
  Answer<void> check_encoding();
  /// Reads the next line, without its line end.
  LineRead next(std::string& line);

 private:
  LineRead next_of_cr_text(std::string& line);

  std::istream& in_;
  std::string start_;                   // the bytes that check_encoding() has read
  std::optional<std::string> cr_text_;  // the whole text, if CR alone ends its lines
  std::size_t read_ = 0;                // bytes of cr_text_ that were consumed
  bool is_first_ = true;
};

}  // namespace millrace::cli
