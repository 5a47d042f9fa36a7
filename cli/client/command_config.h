#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/client/properties.h"
#include "cli/problem.h"

/// The properties file that Kafka's own tools take with --command-config.
namespace millrace::cli {

struct CommandConfig {
  std::optional<std::string> bootstrap_servers;
  /// In librdkafka's names, which -X also uses. Certificates are in PEM files, some in memory.
  Properties properties;
};

/// Properties of Kafka's clients that mean nothing to this command are ignored, so that a file
/// of an application works. Problems: the file or a store that it names cannot be read, a name is
/// misspelled, a value is invalid. None of them shows a password.
Answer<CommandConfig> read_command_config(const std::string& path);

/// The same for a text; `name` stands for the file in problems.
Answer<CommandConfig> parse_command_config(std::string_view text, const std::string& name);

}  // namespace millrace::cli
