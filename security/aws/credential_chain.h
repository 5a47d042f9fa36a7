#pragma once

#include "base/result.h"
#include "security/aws/credential_context.h"
#include "security/aws/credentials.h"

namespace millrace::aws {

/// Takes credentials from the first source that the environment names: access keys, a web identity
/// token, a container endpoint, or else the instance metadata service (IMDSv2). If that source
/// fails, no later one is tried, because it would give another identity.
///
/// Blocks. An error names the source and the cause, and has no secret. kIo may be transient.
Result<Credentials> fetch_credentials(const CredentialContext& context);

}  // namespace millrace::aws
