#include "cli/man_page.h"

#include <fmt/format.h>

#include "base/version.h"
#include "cli/command_table.h"
#include "cli/help_parts.h"

namespace millrace::cli {
namespace {

/// Escapes `text` for roff, so that minus signs can be copied and no line begins like a roff
/// request.
std::string plain(const std::string& text) {
  std::string out;
  for (const char c : text) {
    const bool starts_line = out.empty() || out.back() == '\n';
    if (starts_line && (c == '.' || c == '\'')) out += "\\&";
    if (c == '-') {
      out += "\\-";
    } else if (c == '\\') {
      out += "\\e";
    } else {
      out += c;
    }
  }
  return out;
}

std::string bold(const std::string& text) {
  return "\\fB" + plain(text) + "\\fP";
}

/// Lines that are printed as they are.
std::string verbatim(const std::string& lines) {
  return ".PP\n.RS 4\n.nf\n" + lines + ".fi\n.RE\n";
}

std::string options_of(const std::vector<Option>& options) {
  std::string out;
  for (const auto& option : options)
    out += ".TP\n" + bold(option_syntax(option, ", ")) + "\n" + plain(option_description(option)) +
           "\n";
  return out;
}

std::string section_of(const Command& command) {
  std::string examples;
  for (const auto& example : command.examples)
    examples += plain("# " + example.text) + "\n" + plain(example.line) + "\n";
  return fmt::format(".SS {}\n{}.\n", plain("millrace " + command.path), plain(command.summary)) +
         verbatim(bold(usage_line(command)) + "\n") + ".PP\n" + plain(command.details) + "\n" +
         options_of(command.options) + verbatim(examples);
}

constexpr const char* kDescription =
    "The command for Millrace and every other Kafka-compatible cluster. It speaks Kafka's "
    "protocol. The commands storage, metadata and tls work on files of this machine and connect to "
    "no cluster.";

constexpr const char* kEnvironment =
    ".SH ENVIRONMENT\n.TP\n\\fBMILLRACE_BOOTSTRAP_SERVERS\\fP\n"
    "The nodes to connect to first, if \\fB\\-b\\fP is not given.\n";

}  // namespace

std::string man_page() {
  std::string out = ".\\\" Made from the command table by: millrace help --man\n";
  out += fmt::format(".TH MILLRACE 1 \"\" \"Millrace {}\" \"User Commands\"\n", program_version());
  out += ".SH NAME\nmillrace \\- command for Kafka\\-compatible clusters\n";
  out += ".SH SYNOPSIS\n" + bold("millrace") + " \\fICOMMAND\\fP [\\fIflags\\fP]\n";
  out += ".SH DESCRIPTION\n" + plain(kDescription) + "\n";
  out += ".SH FLAGS OF EVERY COMMAND\n" + options_of(global_options());
  out += ".TP\n\\fB\\-h, \\-\\-help\\fP\nhelp for a command\n";
  out += ".TP\n\\fB\\-\\-version\\fP\nthe version\n";
  out += ".SH COMMANDS\n";
  for (const auto& command : all_commands())
    if (!command.hidden) out += section_of(command);
  out += fmt::format(".SH EXIT STATUS\n{}.\n", plain(kExitCodes)) + kEnvironment;
  return out + ".SH SEE ALSO\n.BR millraced (8)\n";
}

}  // namespace millrace::cli
