#pragma once

#include "cli/invocation.h"
#include "cli/tls/certificates.h"

namespace millrace::cli {

Option sign_with_option();
/// Runs the shell command of --sign-with for each signature, for --timeout at most; null without
/// the flag. Its errors: kIo, kTimedOut.
Signer signer_of(const Invocation& invocation);

}  // namespace millrace::cli
