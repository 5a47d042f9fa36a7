#pragma once

#include <string>

#include "cli/context.h"

namespace millrace::cli {

/// The option that the functions below read.
Option yes_option();

/// Asks "Delete WHAT? [y/N]" if there is a terminal. Problems: the answer is no, or
/// there is no terminal and --yes is missing. `detail` follows WHAT in the question only.
Answer<void> confirm_deletion(Context& context, const std::string& what,
                              const std::string& detail = "");
/// The same with "Abort WHAT?", for a command without --dry-run.
Answer<void> confirm_abort(Context& context, const std::string& what);
/// The same with "Promote WHAT?".
Answer<void> confirm_forced_promotion(Context& context, const std::string& what);

/// The same with "Adopt WHAT?".
Answer<void> confirm_adoption(Context& context, const std::string& what);

/// The same with "Change WHAT?".
Answer<void> confirm_change(Context& context, const std::string& what);

}  // namespace millrace::cli
