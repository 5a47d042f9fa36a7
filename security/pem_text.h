#pragma once

#include <string>
#include <string_view>

namespace millrace {

/// Returns the PEM text in the form that OpenSSL reads. In settings and environment variables PEM
/// comes on one line, with blanks or CR LF in place of line ends. Text between the blocks is
/// dropped, and so are lines that begin with #.
std::string normalize_pem(std::string_view text);

}  // namespace millrace
