#pragma once

#include "security/aws/credential_context.h"
#include "security/aws/credentials.h"

namespace millrace::aws {

// The requests to AWS's Security Token Service. All block. An error has the URL and the cause, and
// no secret; kPermission is a refusal, and kIo may be transient.

struct RoleSession {
  std::string role_arn;
  std::string name;  // empty: "millrace"
  std::string external_id{};
};

/// Who signs a request, and when.
struct StsCaller {
  Credentials credentials;
  TimestampMs now;
};

Result<Credentials> assume_role_with_web_identity(const CredentialContext& context,
                                                  const RoleSession& session,
                                                  const std::string& token);

Result<Credentials> assume_role(const CredentialContext& context, const StsCaller& caller,
                                const RoleSession& session);

/// Returns the caller's credentials with a web identity token.
Result<Credentials> get_web_identity_token(const CredentialContext& context,
                                           const StsCaller& caller,
                                           std::map<std::string, std::string> parameters);

/// Returns the caller's ARN. It needs no permission, so a refusal means wrong keys or a wrong
/// clock.
Result<std::string> get_caller_identity(const CredentialContext& context, const StsCaller& caller);

}  // namespace millrace::aws
