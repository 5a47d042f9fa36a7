#pragma once

#include <optional>
#include <string_view>

#include "base/ids.h"

namespace millrace::storage {

/// The offset in `<20 digits><suffix>`, the names of a log's files; nothing for other names.
std::optional<Offset> offset_in(std::string_view name, std::string_view suffix);

}  // namespace millrace::storage
