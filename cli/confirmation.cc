#include "cli/confirmation.h"

#include <fmt/format.h>

#include <istream>
#include <ostream>

namespace millrace::cli {

Option yes_option() {
  return {.names = "-y,--yes", .text = "do not ask", .kind = ValueKind::kFlag};
}

Answer<void> confirm_deletion(Context& context, const std::string& what) {
  if (context.invocation().has("--yes")) return {};
  if (!context.io().interactive) {
    return problem(usage_problem("--yes", fmt::format("not deleting {} without --yes", what),
                                 "a terminal would be asked; elsewhere add --yes, or see what "
                                 "would happen with --dry-run"));
  }
  context.io().err << fmt::format("Delete {}? [y/N] ", what) << std::flush;
  std::string answer;
  std::getline(context.io().in, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return problem({ExitCode::kFailed, "NOT_CONFIRMED", "", "nothing was deleted", ""});
}

}  // namespace millrace::cli
