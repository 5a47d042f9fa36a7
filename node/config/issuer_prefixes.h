#pragma once

#include "controller/metadata/acl_rules.h"
#include "node/oauth/provider_options.h"

namespace millrace::node {

/// Checks that the users of each named issuer have a prefix of their own, and makes every default
/// issuer refuse users with that prefix. This spans all listeners, because ACLs and quotas do.
/// Errors: kInvalidConfig with a sentence that begins with the setting.
Status reserve_issuer_prefixes(ProvidersByListener& providers,
                               const controller::SuperUsers& super_users);

}  // namespace millrace::node
