#include "node/config/command_line.h"

#include <CLI/CLI.hpp>

#include "base/version.h"
#include "node/config/properties_file.h"

namespace millrace::node {
namespace {

constexpr const char* kFooter = R"(
Without options a single node runs on 127.0.0.1:9092 (HTTP on 127.0.0.1:9644) with its data in
./millrace-data. --set wins over the file. SIGTERM stops the node gracefully.

Examples:
  millraced
  millraced --config /etc/millrace/millrace.properties
  millraced --set listeners=PLAINTEXT://:9092 --set log.dirs=/var/lib/millrace/data
  millraced --config millrace.properties --set node.id=2
)";

Result<std::vector<Property>> gather(const std::string& file,
                                     const std::vector<std::string>& sets) {
  std::vector<Property> properties;
  if (!file.empty()) {
    ASSIGN_OR_RETURN(properties, read_properties(file));
  }
  for (const auto& text : sets) {
    ASSIGN_OR_RETURN(auto property, parse_set_option(text));
    properties.push_back(std::move(property));
  }
  return properties;
}

CommandLine ends_with(std::string text, int exit_code) {
  return {.print = std::move(text), .exit_code = exit_code};
}

}  // namespace

CommandLine parse_command_line(int argc, const char* const* argv) {
  CLI::App app("Runs one Millrace node: a server for Kafka clients.", "millraced");
  std::string file;
  std::vector<std::string> sets;
  bool check = false;
  bool format_standalone = false;
  bool version = false;
  app.add_option("--config", file, "File of key=value lines")->type_name("FILE");
  app.add_option("--set", sets, "One setting; may be repeated")
      ->type_name("key=value")
      ->allow_extra_args(false);
  app.add_flag("--check", check, "Validate the configuration and exit without changing anything");
  app.add_flag("--format-standalone", format_standalone,
               "Format an empty directory if the quorum settings name no node but this one");
  app.add_flag("--version", version, "Print the version and exit");
  app.footer(kFooter);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return ends_with(app.help(), 0);
  } catch (const CLI::ExtrasError& error) {
    return ends_with(
        std::string("millraced: ") + error.what() +
            "; pass a configuration file with --config, a setting with --set; try --help",
        kExitUsage);
  } catch (const CLI::ParseError& error) {
    return ends_with(std::string("millraced: ") + error.what() + "; try --help", kExitUsage);
  }
  if (version) return ends_with("millraced " + std::string(program_version()), 0);
  if (file.empty() && app.count("--config") > 0)
    return ends_with("millraced: --config names no file; is a variable empty?", kExitUsage);
  auto properties = gather(file, sets);
  if (!properties) return ends_with("millraced: " + properties.error().message, kExitUsage);
  return {
      .properties = std::move(*properties), .check = check, .format_standalone = format_standalone};
}

}  // namespace millrace::node
