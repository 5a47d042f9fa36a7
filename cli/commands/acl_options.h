#pragma once

#include <string>
#include <vector>

#include "cli/commands/acl_rules_view.h"
#include "cli/invocation.h"

/// The flags of the ACL commands. They have the same names as those of kafka-acls.sh.
namespace millrace::cli {

/// --topic, --group, --cluster and so on, and --resource-pattern-type.
std::vector<Option> new_acl_resource_options();
/// The same flags for commands that filter ACLs. `pattern_default` is the default of
/// --resource-pattern-type.
std::vector<Option> acl_resource_options(const std::string& pattern_default);
/// --allow-principal, --deny-principal, --allow-host, --deny-host and --operation
std::vector<Option> acl_entry_options();
/// --producer, --consumer and --idempotent
std::vector<Option> acl_role_options();

/// The ACLs that a command line describes: each principal with each operation and each host on
/// each resource. Problems: a required flag is missing, or two flags exclude each other.
Answer<std::vector<AclEntry>> acls_from_flags(const Invocation& invocation);

/// The filters that a command line describes. An omitted flag matches any value.
Answer<std::vector<AclFilter>> acl_filters_from_flags(const Invocation& invocation,
                                                      const std::string& pattern_default);

/// Returns a warning if the ACL is valid but probably matches no client or resource. `advice` says
/// how to name several resources.
std::optional<std::string> ineffective_acl_warning(
    const AclEntry& acl,
    std::string_view advice =
        "repeat the flag for several names, or use --resource-pattern-type prefixed");

}  // namespace millrace::cli
