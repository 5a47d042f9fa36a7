#pragma once

#include <string>

#include "cli/context.h"

namespace millrace::cli {

/// The option that new_password() reads.
Option password_file_option();

/// A password that is to be set: the first line of --password-file, or what a person types twice at
/// the terminal. Never an argument, which other users of the machine could read in the list of
/// processes. Problems: no terminal and no file, an empty password, two that differ.
Answer<std::string> new_password(Context& context, const std::string& user);

}  // namespace millrace::cli
