#pragma once

#include <string>
#include <vector>

#include "cli/commands/acl_rules_view.h"
#include "cli/invocation.h"

/// The flags of the commands about ACLs, in the names of kafka-acls.sh.
namespace millrace::cli {

/// --topic, --group, --cluster and so on, and --resource-pattern-type.
std::vector<Option> new_acl_resource_options();
/// The same for those that look for rules; `pattern_default` is the type without the flag.
std::vector<Option> acl_resource_options(const std::string& pattern_default);
/// --allow-principal, --deny-principal, --allow-host, --deny-host and --operation
std::vector<Option> acl_entry_options();
/// --producer, --consumer and --idempotent
std::vector<Option> acl_role_options();

/// The rules that a command line describes: each principal with each operation and each host on
/// each resource. Problems: something is missing, or two flags exclude each other.
Answer<std::vector<AclEntry>> described_acls(const Invocation& invocation);

/// The filters that a command line describes; what is not given fits all.
Answer<std::vector<AclFilter>> described_filters(const Invocation& invocation,
                                                 const std::string& pattern_default);

/// Why a valid rule will hardly do what was meant.
std::optional<std::string> why_without_effect(const AclEntry& acl);

}  // namespace millrace::cli
