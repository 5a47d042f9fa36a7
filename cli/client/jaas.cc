#include "cli/client/jaas.h"

#include <fmt/format.h>

#include "base/settings/jaas.h"

namespace millrace::cli {
namespace {

Problem unusable_jaas(const std::string& source, const std::string& why) {
  return usage_problem(
      "sasl.jaas.config", fmt::format("{}: sasl.jaas.config {}", source, why),
      "it looks like org.apache.kafka.common.security.scram.ScramLoginModule required "
      "username=\"NAME\" password=\"SECRET\";");
}

}  // namespace

Answer<JaasLogin> parse_jaas(std::string_view text, const std::string& source) {
  auto entry = parse_jaas_entry(text);
  if (!entry) return problem(unusable_jaas(source, entry.error().message));
  if (entry->module == "OAuthBearerLoginModule") {
    return JaasLogin{entry->module, entry->options["clientId"], entry->options["clientSecret"],
                     entry->options["scope"]};
  }
  JaasLogin login{entry->module, entry->options["username"], entry->options["password"]};
  if (login.module != "ScramLoginModule" && login.module != "PlainLoginModule") {
    return problem(unusable_jaas(
        source,
        "names a login module that this command does not have; it has ScramLoginModule, "
        "PlainLoginModule and OAuthBearerLoginModule"));
  }
  if (login.username.empty() || login.password.empty())
    return problem(unusable_jaas(source, "lacks username or password"));
  return login;
}

}  // namespace millrace::cli
