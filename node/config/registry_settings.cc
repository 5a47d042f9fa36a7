#include "node/config/registry_settings.h"

namespace millrace::node {

namespace {

constexpr const char* kRegistryUrlSetting = "millrace.console.schema.registry.url";
constexpr std::chrono::seconds kConsoleRegistryTimeout{2};

}  // namespace

std::optional<inspect::RegistryOptions> registry_of(const Settings& settings) {
  if (settings.text(kRegistryUrlSetting).empty()) return std::nullopt;
  return inspect::RegistryOptions{
      .url = settings.text(kRegistryUrlSetting),
      .user_info = settings.text("millrace.console.schema.registry.user.info"),
      .ca_file = settings.text("millrace.console.schema.registry.ca.file"),
      .timeout = kConsoleRegistryTimeout};
}

Status check_registry(const Settings& settings) {
  const auto options = registry_of(settings);
  if (!options) return {};
  if (options->url.find('@') != std::string::npos) {
    return fail_in(kRegistryUrlSetting, {ErrorCode::kInvalidConfig,
                                         "DescribeConfigs would show the password; put it into "
                                         "millrace.console.schema.registry.user.info"});
  }
  const auto registry = inspect::SchemaRegistry::create(*options);
  if (!registry) return fail_in(kRegistryUrlSetting, registry.error());
  return {};
}

}  // namespace millrace::node
