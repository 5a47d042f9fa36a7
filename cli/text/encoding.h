#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/utf8.h"
#include "cli/problem.h"

namespace millrace::cli {

/// Tab, line end, carriage return and backslash as \t, \n, \r and \\, so that a value stays in its
/// cell of a tsv line.
std::string escape_cell(std::string_view text);

/// The inverse, for delimiters on the command line: \t, \n, \r, \0, \\ and \xHH.
/// `flag` is named in the problem.
Answer<std::string> unescape(std::string_view text, std::string_view flag);

}  // namespace millrace::cli
