#pragma once

#include <string>
#include <string_view>

namespace millrace {

/// PEM as OpenSSL reads it. In settings and environment variables it comes on one line, with blanks
/// or CR LF in place of line ends; what stands between the blocks is dropped, and so are lines that
/// begin with #.
std::string tidy_pem(std::string_view original);

}  // namespace millrace
