#include "cli/confirmation.h"

#include <fmt/format.h>

#include <istream>
#include <ostream>

namespace millrace::cli {
namespace {

struct ConfirmationWords {
  std::string_view imperative;
  std::string_view gerund;
  std::string_view participle;
  std::string_view alternative;  // to --yes
};

Answer<void> confirm(Context& context, const std::string& what, const std::string& detail,
                     const ConfirmationWords& words) {
  if (context.invocation().has("--yes")) return {};
  if (!context.io().interactive) {
    return problem(
        usage_problem("--yes", fmt::format("not {} {} without --yes", words.gerund, what),
                      fmt::format("there is no terminal to ask for confirmation; add --yes{}",
                                  words.alternative)));
  }
  context.io().err << fmt::format("{} {}{}{}? [y/N] ", words.imperative, what,
                                  detail.empty() ? "" : " ", detail)
                   << std::flush;
  std::string answer;
  std::getline(context.io().in, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return problem({ExitCode::kFailed, "NOT_CONFIRMED", "",
                  fmt::format("nothing was {}", words.participle), ""});
}

}  // namespace

Option yes_option() {
  return {.names = "-y,--yes", .text = "do not ask for confirmation", .kind = ValueKind::kFlag};
}

Answer<void> confirm_deletion(Context& context, const std::string& what,
                              const std::string& detail) {
  return confirm(context, what, detail,
                 {"Delete", "deleting", "deleted", ", or see what would happen with --dry-run"});
}

Answer<void> confirm_abort(Context& context, const std::string& what) {
  return confirm(context, what, "", {"Abort", "aborting", "aborted", ""});
}

Answer<void> confirm_forced_promotion(Context& context, const std::string& what) {
  return confirm(context, what, "by force", {"Promote", "promoting", "promoted", ""});
}

Answer<void> confirm_adoption(Context& context, const std::string& what) {
  return confirm(context, what, "and later delete all in it that this cluster does not use",
                 {"Adopt", "adopting", "adopted", ""});
}

Answer<void> confirm_change(Context& context, const std::string& what) {
  return confirm(context, what, "",
                 {"Change", "changing", "changed", ", or only show the changes with --dry-run"});
}

}  // namespace millrace::cli
