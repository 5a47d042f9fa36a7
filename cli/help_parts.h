#pragma once

#include <string>

#include "cli/command.h"

/// Texts that --help, the reference page and the man page share.
namespace millrace::cli {

inline constexpr const char* kExitCodes =
    "0 all done; 1 something failed or the answer is no; 2 wrong usage; 3 no node could be "
    "reached; 4 timed out waiting";

/// The names and the value: "-p, --partition N".
std::string option_syntax(const Option& option, const char* separator);

/// The meaning with choices, default and whether it is required.
std::string option_description(const Option& option);

/// "millrace topic create TOPIC... [flags]"
std::string usage_line(const Command& command);

}  // namespace millrace::cli
