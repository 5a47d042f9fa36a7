#pragma once

#include <string>
#include <vector>

namespace millrace::cli {

/// Escapes control characters, because a terminal would execute those in users' texts.
std::string printable(const std::string& cell);

/// Columns padded to their widest cell and two spaces apart, without trailing blanks. Cells show
/// control characters escaped. Widths count characters of UTF-8, not bytes.
std::string table_text(const std::vector<std::string>& titles,
                       const std::vector<std::vector<std::string>>& rows);

}  // namespace millrace::cli
