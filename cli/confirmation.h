#pragma once

#include <string>

#include "cli/context.h"

namespace millrace::cli {

/// The option that confirm_deletion() reads.
Option yes_option();

/// Asks "Delete WHAT? [y/N]" where a person is there to answer. Problems: the answer is no, or
/// nobody can be asked and --yes is missing.
Answer<void> confirm_deletion(Context& context, const std::string& what);

}  // namespace millrace::cli
