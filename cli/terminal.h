#pragma once

#include <optional>
#include <string>

namespace millrace::cli {

/// Asks at the terminal of this process, whatever standard input and output are, without showing
/// what is typed. Nothing when there is no terminal, or it was closed.
std::optional<std::string> ask_secret_at_terminal(const std::string& question);

/// Overwrites passwords in the arguments of this process, which everybody on the machine can read:
/// those of `-X sasl.password=...`, of `--add-scram` and in URLs. Other processes can read them
/// until this call.
void hide_passwords(int argc, char** argv);

}  // namespace millrace::cli
