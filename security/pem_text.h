#pragma once

#include <string>
#include <string_view>

namespace millrace {

/// Returns the PEM text in the form that OpenSSL reads. In settings and environment variables, PEM
/// often has spaces or CR LF in place of line ends. Text outside the BEGIN/END blocks is dropped.
std::string normalize_pem(std::string_view text);

}  // namespace millrace
