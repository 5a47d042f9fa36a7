#include "security/aws/credential_context.h"

#include <absl/strings/ascii.h>

#include <cstdlib>

#include "security/web/fetch_url.h"

namespace millrace::aws {

CredentialContext process_context(std::string region) {
  const auto variable = [](const std::string& name) -> std::string {
    const char* const value = std::getenv(name.c_str());
    return value != nullptr ? value : "";
  };
  return {variable, web::fetch_url, std::move(region)};
}

std::string trimmed(std::string text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  absl::StripAsciiWhitespace(&text);
  return text;
}

std::string variable_or(const CredentialContext& context, const std::string& name,
                        const std::string& fallback) {
  const std::string value = trimmed(context.variable(name));
  return value.empty() ? fallback : value;
}

}  // namespace millrace::aws
