#include "cli/commands/acl_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>

#include "base/ip_address.h"
#include "cli/text/nearest.h"

namespace millrace::cli {
namespace {

constexpr const char* kClusterName = "kafka-cluster";

/// A resource that the command line names.
struct NamedResource {
  std::int8_t type;
  std::string name;
  std::int8_t pattern;
};

struct ResourceFlag {
  const char* flag;
  const char* type;
};
constexpr ResourceFlag kResourceFlags[] = {{"--topic", "topic"},
                                           {"--group", "group"},
                                           {"--transactional-id", "transactional-id"},
                                           {"--delegation-token", "delegation-token"},
                                           {"--user-principal", "user"}};

std::int8_t type_named(const char* word) {
  return *number_of_word(resource_words(), word);
}

std::vector<NamedResource> named_resources(const Invocation& invocation,
                                           const std::string& pattern_default) {
  const auto pattern = *number_of_word(
      pattern_words(), invocation.text_or("--resource-pattern-type", pattern_default));
  std::vector<NamedResource> resources;
  for (const auto& [flag, type] : kResourceFlags) {
    for (const auto& name : invocation.all(flag)) {
      const bool is_user = type == std::string_view("user");
      resources.push_back({type_named(type), is_user ? principal_named(name) : name, pattern});
    }
  }
  if (invocation.has("--cluster"))
    resources.push_back({type_named("cluster"), kClusterName, kLiteralPattern});
  return resources;
}

Answer<std::vector<std::int8_t>> named_operations(const Invocation& invocation) {
  std::vector<std::int8_t> operations;
  for (const auto& text : invocation.all("--operation")) {
    const auto operation = number_of_word(operation_words(), text);
    if (!operation) {
      const auto words = all_words(operation_words());
      return problem(usage_problem(
          "--operation",
          fmt::format("--operation '{}': not one of {}", text, fmt::join(words, ", ")),
          did_you_mean(text, words)));
    }
    operations.push_back(*operation);
  }
  return operations;
}

/// A principal and a host, and whether the ACL allows or denies them.
struct Party {
  std::int8_t permission;
  std::string principal;
  std::string host;
};

std::vector<Party> parties(const Invocation& invocation) {
  std::vector<Party> found;
  const auto add = [&](std::int8_t permission, const char* principals, const char* hosts) {
    auto addresses = invocation.all(hosts);
    if (addresses.empty()) addresses = {"*"};
    for (const auto& principal : invocation.all(principals)) {
      for (const auto& host : addresses)
        found.push_back({permission, principal_named(principal), host});
    }
  };
  add(kAllowPermission, "--allow-principal", "--allow-host");
  add(kDenyPermission, "--deny-principal", "--deny-host");
  return found;
}

using Words = std::vector<const char*>;

void grant(std::vector<AclEntry>& acls, const Party& party, const NamedResource& resource,
           const Words& operations) {
  for (const char* operation : operations) {
    acls.push_back({resource.type, resource.name, resource.pattern, party.principal, party.host,
                    *number_of_word(operation_words(), operation), party.permission});
  }
}

/// Adds the ACLs that --producer and --consumer stand for on this resource.
void grant_roles(std::vector<AclEntry>& acls, const Invocation& invocation, const Party& party,
                 const NamedResource& resource) {
  const bool produces = invocation.has("--producer");
  const bool consumes = invocation.has("--consumer");
  if (resource.type == type_named("topic")) {
    if (produces) grant(acls, party, resource, {"write", "describe", "create"});
    if (consumes) grant(acls, party, resource, {"read", "describe"});
  }
  if (resource.type == type_named("group") && consumes) grant(acls, party, resource, {"read"});
  if (resource.type == type_named("transactional-id") && produces)
    grant(acls, party, resource, {"write", "describe"});
}

Answer<void> check_roles(const Invocation& invocation) {
  const bool produces = invocation.has("--producer");
  const bool consumes = invocation.has("--consumer");
  if (invocation.has("--idempotent") && !produces)
    return problem(usage_problem("--idempotent", "--idempotent goes with --producer only"));
  if (!produces && !consumes) return {};
  for (const char* other : {"--operation", "--deny-principal", "--deny-host", "--cluster"}) {
    if (!invocation.has(other)) continue;
    return problem(usage_problem(
        other, fmt::format(
                   "{} does not go with --producer or --consumer, which define the ACLs themselves",
                   other)));
  }
  if (!invocation.has("--topic"))
    return problem(usage_problem(
        "--topic", "--topic is missing: name the topic to produce to or consume from"));
  if (consumes && !invocation.has("--group")) {
    return problem(usage_problem("--group", "--group is missing: consumers read as a group",
                                 "--group '*' stands for all groups"));
  }
  const char* unused = !consumes && invocation.has("--group")              ? "--group"
                       : !produces && invocation.has("--transactional-id") ? "--transactional-id"
                                                                           : nullptr;
  if (unused == nullptr) return {};
  return problem(usage_problem(
      unused, fmt::format("{} does not go with {}", unused, produces ? "--producer" : "--consumer"),
      "give both --producer and --consumer if the application does both"));
}

Answer<void> check_hosts_have_principals(const Invocation& invocation) {
  for (const std::string kind : {"--allow-", "--deny-", "--"}) {
    if (!invocation.has(kind + "host") || invocation.has(kind + "principal")) continue;
    return problem(usage_problem(kind + "host", fmt::format("{0}host needs {0}principal", kind),
                                 "the principal '*' stands for all users"));
  }
  return {};
}

Answer<void> check_described(const Invocation& invocation,
                             const std::vector<NamedResource>& resources,
                             const std::vector<Party>& who) {
  CLI_TRY(check_roles(invocation));
  CLI_TRY(check_hosts_have_principals(invocation));
  if (who.empty()) {
    return problem(usage_problem("--allow-principal", "no principal is given",
                                 "give --allow-principal USER or --deny-principal USER"));
  }
  if (resources.empty()) {
    return problem(usage_problem("--topic", "no resource is given",
                                 "give --topic NAME, --group NAME, --transactional-id NAME or "
                                 "--cluster; '*' stands for all names"));
  }
  return {};
}

/// One filter for each principal that the command line names; if it names none, one filter that
/// matches any principal.
std::vector<AclFilter> party_filters(const Invocation& invocation, const AclFilter& base) {
  std::vector<AclFilter> filters;
  const auto add = [&](std::int8_t permission, const char* principals, const char* hosts) {
    for (const auto& principal : invocation.all(principals)) {
      auto filter = base;
      filter.permission_type = permission;
      filter.principal_filter = principal_named(principal);
      const auto addresses = invocation.all(hosts);
      if (addresses.empty()) filters.push_back(filter);
      for (const auto& host : addresses) {
        filter.host_filter = host;
        filters.push_back(filter);
      }
    }
  };
  add(kAllowPermission, "--allow-principal", "--allow-host");
  add(kDenyPermission, "--deny-principal", "--deny-host");
  add(kAnyAclNumber, "--principal", "--host");
  if (filters.empty()) filters.push_back(base);
  return filters;
}

/// Filters that match exactly the ACLs that `acl create` creates from the same flags.
Answer<std::vector<AclFilter>> role_filters(const Invocation& invocation) {
  const auto acls = acls_from_flags(invocation);
  if (!acls) return problem(acls.error());
  std::vector<AclFilter> filters;
  for (const auto& acl : *acls)
    filters.push_back({acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal,
                       acl.host, acl.operation, acl.permission});
  return filters;
}

Option repeated(const char* names, const char* value, const char* text) {
  return {.names = names, .value = value, .text = text, .repeatable = true};
}

}  // namespace

std::vector<Option> new_acl_resource_options() {
  return {
      repeated("--topic", "NAME", "a topic; '*' stands for all"),
      repeated("--group", "NAME", "a consumer group; '*' stands for all"),
      {.names = "--cluster",
       .text = "the cluster itself: its settings, users, ACLs, and what has no resource of its own",
       .kind = ValueKind::kFlag},
      repeated("--transactional-id", "ID", "a producer's transactional id; '*' stands for all"),
      repeated("--delegation-token", "ID", "a delegation token"),
      repeated("--user-principal", "USER", "a user whose tokens are created or described"),
      {.names = "--resource-pattern-type",
       .value = "TYPE",
       .text = "literal: the name is the whole name; prefixed: the name is a prefix",
       .kind = ValueKind::kChoice,
       .fallback = "literal",
       .choices = {"literal", "prefixed"}},
  };
}

std::vector<Option> acl_resource_options(const std::string& pattern_default) {
  auto options = new_acl_resource_options();
  auto& pattern = options.back();
  pattern.text =
      "literal or prefixed: ACLs of this type with exactly this name; any: of both types; match: "
      "every ACL that applies to the name";
  pattern.fallback = pattern_default;
  pattern.choices = all_words(pattern_words());
  return options;
}

std::vector<Option> acl_entry_options() {
  return {
      repeated("--allow-principal", "USER",
               "the user to allow, as User:NAME or NAME; '*' stands for all users"),
      repeated("--deny-principal", "USER", "the user to deny, whatever other ACLs allow"),
      repeated("--allow-host", "ADDRESS", "allow only from this address or network"),
      repeated("--deny-host", "ADDRESS", "deny only from this address or network"),
      repeated("--operation", "NAME",
               "read, write, create, delete, alter, describe, alter-configs, describe-configs, "
               "cluster-action, idempotent-write, two-phase-commit, create-tokens, "
               "describe-tokens or all"),
  };
}

std::vector<Option> acl_role_options() {
  return {
      {.names = "--producer",
       .text = "all that a producer needs: write, describe and create on --topic, write and "
               "describe on --transactional-id",
       .kind = ValueKind::kFlag},
      {.names = "--consumer",
       .text = "all that a consumer needs: read and describe on --topic, read on --group",
       .kind = ValueKind::kFlag},
      {.names = "--idempotent",
       .text = "with --producer: idempotent-write on the cluster, which brokers before Kafka 2.8 "
               "require",
       .kind = ValueKind::kFlag},
  };
}

Answer<std::vector<AclEntry>> acls_from_flags(const Invocation& invocation) {
  const auto resources = named_resources(invocation, "literal");
  const auto who = parties(invocation);
  CLI_TRY(check_described(invocation, resources, who));
  auto operations = named_operations(invocation);
  if (!operations) return problem(operations.error());
  if (operations->empty()) operations->push_back(*number_of_word(operation_words(), "all"));
  const bool has_role = invocation.has("--producer") || invocation.has("--consumer");
  std::vector<AclEntry> acls;
  for (const auto& party : who) {
    for (const auto& resource : resources) {
      if (has_role) {
        grant_roles(acls, invocation, party, resource);
        continue;
      }
      for (const auto operation : *operations) {
        acls.push_back({resource.type, resource.name, resource.pattern, party.principal, party.host,
                        operation, party.permission});
      }
    }
    if (invocation.has("--idempotent")) {
      grant(acls, party, {type_named("cluster"), kClusterName, kLiteralPattern},
            {"idempotent-write"});
    }
  }
  return acls;
}

Answer<std::vector<AclFilter>> acl_filters_from_flags(const Invocation& invocation,
                                                      const std::string& pattern_default) {
  if (invocation.has("--producer") || invocation.has("--consumer") ||
      invocation.has("--idempotent"))
    return role_filters(invocation);
  CLI_TRY(check_hosts_have_principals(invocation));
  const auto operations = named_operations(invocation);
  if (!operations) return problem(operations.error());
  std::vector<AclFilter> filters;
  const auto add = [&](const AclFilter& base) {
    for (auto& filter : party_filters(invocation, base)) {
      if (operations->empty()) filters.push_back(filter);
      for (const auto operation : *operations) {
        filter.operation = operation;
        filters.push_back(filter);
      }
    }
  };
  for (const auto& resource : named_resources(invocation, pattern_default)) {
    auto base = any_acl();
    base.resource_type_filter = resource.type;
    base.resource_name_filter = resource.name;
    base.pattern_type_filter = resource.pattern;
    add(base);
  }
  if (filters.empty()) {
    auto base = any_acl();
    base.pattern_type_filter =
        *number_of_word(pattern_words(), invocation.text_or("--resource-pattern-type", "any"));
    add(base);
  }
  return filters;
}

std::optional<std::string> ineffective_acl_warning(const AclEntry& acl, std::string_view advice) {
  if (acl.host != "*" && !parse_ip_address(acl.host) && !parse_ip_network(acl.host))
    return fmt::format("the host '{}' matches no client: it has to be an IP address or a network",
                       acl.host);
  if (!acl.principal.starts_with("User:") || acl.principal.starts_with("User: "))
    return fmt::format("'{}' matches no client: their principals are exactly User:NAME",
                       acl.principal);
  // The subject of a wildcard certificate, such as CN=*.example.com, does have an asterisk.
  if (acl.principal != "User:*" && acl.principal.find('*') != std::string::npos &&
      acl.principal.find("=*.") == std::string::npos) {
    return fmt::format("* is an ordinary character in '{}': name each user, or all with User:*",
                       acl.principal);
  }
  const bool is_for_all = acl.resource_name == "*" && acl.pattern_type == kLiteralPattern;
  if (!is_for_all && acl.resource_name.find_first_of("*,") != std::string::npos) {
    return fmt::format("* and comma are ordinary characters in '{}': {} without *",
                       acl.resource_name, advice);
  }
  return std::nullopt;
}

}  // namespace millrace::cli
