#include "security/config_variables.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>

#include "security/key_store.h"

namespace millrace {
namespace {

constexpr std::string_view kProvidersKey = "config.providers";
/// Bounds the files that one configuration reads.
constexpr int kVariablesMax = 256;

enum class Provider : std::uint8_t { kEnvironment, kFile, kDirectory, kOther };
using Providers = std::map<std::string, Provider>;

Provider provider_of_class(const std::string& name) {
  const auto is = [&](const char* kind) {
    return name.starts_with(
        fmt::format("org.apache.kafka.common.config.provider.{}ConfigProvider", kind));
  };
  if (is("EnvVar")) return Provider::kEnvironment;
  if (is("File")) return Provider::kFile;
  return is("Directory") ? Provider::kDirectory : Provider::kOther;
}

Providers providers_in(const std::vector<Property>& properties) {
  Providers providers{{"env", Provider::kEnvironment},
                      {"file", Provider::kFile},
                      {"directory", Provider::kDirectory}};
  for (const Property& each : properties) {
    if (!each.key.starts_with(kProvidersKey)) continue;
    const std::vector<std::string> parts = absl::StrSplit(each.key, '.');
    if (parts.size() == 4 && parts[3] == "class")
      providers[parts[2]] = provider_of_class(each.value);
    if (each.key != kProvidersKey) continue;
    for (const auto name : absl::StrSplit(each.value, absl::ByAnyChar(", "), absl::SkipEmpty()))
      providers.try_emplace(std::string(name), Provider::kOther);
  }
  return providers;
}

Result<std::string> read_variable_file(const std::string& path) {
  std::error_code ignored;
  // A pipe would block.
  auto bytes = std::filesystem::is_other(path, ignored)
                   ? Result<std::string>(fail(ErrorCode::kIo, "it is a pipe or a device"))
                   : read_store_file(path);
  if (bytes) return bytes;
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{} cannot be read: {}", path, bytes.error().message));
}

/// `reference` is the text between the provider's name and the closing brace.
Result<std::string> resolve_variable(Provider provider, const std::string& reference) {
  const auto refuse = [](std::string why) {
    return fail(ErrorCode::kInvalidConfig, std::move(why));
  };
  if (provider == Provider::kOther)
    return refuse("its config provider is Java code; use ${env:NAME} or ${file:PATH:KEY}");
  if (provider == Provider::kEnvironment) {
    if (const char* const value = std::getenv(reference.c_str())) return std::string(value);
    return refuse(fmt::format("the environment variable {} is not set", reference));
  }
  const std::size_t colon = reference.find(':');
  if (colon == std::string::npos)
    return refuse(
        "write ${file:PATH:KEY} for a property, or ${directory:PATH:FILE} for a whole file");
  const std::string path = reference.substr(0, colon);
  const std::string key = reference.substr(colon + 1);
  if (provider == Provider::kDirectory) return read_variable_file(path + "/" + key);
  ASSIGN_OR_RETURN(const std::string text, read_variable_file(path));
  ASSIGN_OR_RETURN(const std::vector<Property> lines, parse_properties(text, path));
  const auto found = std::ranges::find(lines.rbegin(), lines.rend(), key, &Property::key);
  if (found != lines.rend()) return found->value;
  return refuse(fmt::format("{} has no property {}", path, key));
}

Result<std::string> expand_value(std::string text, const Providers& providers, int& count) {
  for (std::size_t at = text.find("${"); at != std::string::npos; at = text.find("${", at)) {
    const std::size_t colon = text.find_first_of(":}$", at + 2);
    if (colon == std::string::npos) break;
    const auto provider = providers.find(text.substr(at + 2, colon - at - 2));
    if (text[colon] != ':' || provider == providers.end()) {
      at = colon;
      continue;
    }
    const std::size_t end = text.find('}', colon);
    if (end == std::string::npos) break;
    ASSIGN_OR_RETURN(
        const std::string value,
        ++count <= kVariablesMax
            ? resolve_variable(provider->second, text.substr(colon + 1, end - colon - 1))
            : fail(ErrorCode::kInvalidConfig,
                   fmt::format("the file has more than {} variables", kVariablesMax)));
    text.replace(at, end + 1 - at, value);
    if (text.size() > kPropertiesBytesMax)
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("it would have more than {} bytes", kPropertiesBytesMax));
    at += value.size();
  }
  return text;
}

}  // namespace

void expand_variables(std::vector<Property>& properties) {
  const Providers providers = providers_in(properties);
  if (std::ranges::count(providers, Provider::kOther, &Providers::value_type::second) == 0)
    std::erase_if(properties,
                  [](const Property& each) { return each.key.starts_with(kProvidersKey); });
  int count = 0;
  for (Property& each : properties) {
    auto value = expand_value(std::move(each.value), providers, count);
    if (!value)
      each.problem = fmt::format("{}: {}: {}", each.source, each.key, value.error().message);
    each.value = std::move(value).value_or("");
  }
}

}  // namespace millrace
