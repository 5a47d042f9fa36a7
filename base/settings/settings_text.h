#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace {

/// UTF-8 stays as it is. Anything else is taken for ISO 8859-1, as Java takes properties files.
std::string utf8_or_latin1(std::string_view bytes);

/// The text of a settings file in UTF-8, whatever it was saved in: UTF-8, UTF-16 with a byte-order
/// mark, or ISO 8859-1. Errors: kInvalidConfig, naming the file, if the bytes are not text.
Result<std::string> decode_settings_text(std::string_view bytes, const std::string& name);

}  // namespace millrace
