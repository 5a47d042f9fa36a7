#include "cli/new_password.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <istream>

namespace millrace::cli {
namespace {

constexpr const char* kPasswordFile = "--password-file";
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

Answer<std::string> first_line(std::istream& input, const std::string& file) {
  std::string line;
  std::getline(input, line);
  if (line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());
  if (line.ends_with('\r')) line.pop_back();
  if (!line.empty()) return line;
  return problem(usage_problem(kPasswordFile, fmt::format("{} has no password in its first line",
                                                          file == "-" ? "standard input" : file)));
}

Answer<std::string> password_in(Context& context, const std::string& file) {
  if (file == "-") return first_line(context.io().in, file);
  std::ifstream input(file, std::ios::binary);
  if (input) return first_line(input, file);
  return problem(
      usage_problem(kPasswordFile, fmt::format("cannot read {}: {}", file, std::strerror(errno))));
}

}  // namespace

Option password_file_option() {
  return {.names = kPasswordFile,
          .value = "FILE",
          .text =
              "the password is the first line of this file, or with - of standard input; "
              "without it the command prompts for the password"};
}

Answer<std::string> new_password(Context& context, const std::string& user) {
  if (const auto file = context.invocation().text(kPasswordFile))
    return password_in(context, *file);
  const auto& ask = context.io().ask_secret;
  const auto password = ask ? ask(fmt::format("New password for {}: ", user)) : std::nullopt;
  if (!password) {
    return problem(usage_problem(kPasswordFile, "there is no terminal to ask for the password",
                                 "give --password-file FILE, or --password-file - and the password "
                                 "on standard input"));
  }
  if (password->empty())
    return problem({ExitCode::kFailed, "EMPTY_PASSWORD", user, "the password is empty", ""});
  if (ask("Once more: ") == password) return *password;
  return problem({ExitCode::kFailed, "DIFFERENT_PASSWORDS", user,
                  "the two passwords differ; nothing was changed", ""});
}

}  // namespace millrace::cli
