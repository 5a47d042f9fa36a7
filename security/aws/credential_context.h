#pragma once

#include "base/result.h"
#include "security/web/url_request.h"

namespace millrace::aws {

struct CredentialContext {
  /// Returns an environment variable; empty if it is not set.
  std::function<std::string(const std::string& name)> variable;
  std::function<Result<web::UrlResponse>(web::UrlRequest)> fetch;
  std::string region;          // of STS
  std::string sts_endpoint{};  // wins over the variables and the region
};

/// The environment and the network of this process.
CredentialContext process_context(std::string region = "");

/// Secrets that come from files often have a byte order mark or a line end.
std::string trimmed(std::string text);

/// Returns the trimmed variable, or `fallback` if it is empty.
std::string variable_or(const CredentialContext& context, const std::string& name,
                        const std::string& fallback = "");

}  // namespace millrace::aws
