#pragma once

#include <string_view>
#include <vector>

namespace millrace {

/// Number of single-character changes (insert, delete, replace, swap of neighbours) from a to b.
std::size_t edit_distance(std::string_view a, std::string_view b);

/// The candidate that a typing mistake most likely meant, or "" when none is close: at most a third
/// of the characters, or one, may differ. The first of equally near ones wins.
std::string_view nearest_name(std::string_view typed,
                              const std::vector<std::string_view>& candidates);

}  // namespace millrace
