#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace millrace::node {

/// Whether a Host header has an IP address, localhost or one of `names`. With DNS rebinding,
/// another site makes its own name lead to this node, and the browser then sends that name.
bool is_own_host(std::string_view header, const std::vector<std::string>& names);

}  // namespace millrace::node
