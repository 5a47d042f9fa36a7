#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {
namespace {

Result<ResourceType> resource_of(std::uint32_t number) {
  return choice_of(number, ResourceType::kTopic, ResourceType::kUser);
}
Result<Operation> operation_of(std::uint32_t number) {
  return choice_of(number, Operation::kAll, Operation::kTwoPhaseCommit);
}
Result<Permission> permission_of(std::uint32_t number) {
  return choice_of(number, Permission::kDeny, Permission::kAllow);
}

template <class Value>
std::uint32_t number_of(Value value) {
  return static_cast<std::uint32_t>(value);
}

void fill(const AclFilter& from, pb::AclFilter& to) {
  if (from.resource) to.set_resource_type(number_of(*from.resource));
  to.set_pattern_type(number_of(from.pattern));
  if (from.name) to.set_name(*from.name);
  if (from.principal) to.set_principal(*from.principal);
  if (from.host) to.set_host(*from.host);
  if (from.operation) to.set_operation(number_of(*from.operation));
  if (from.permission) to.set_permission(number_of(*from.permission));
}

Result<AclFilter> read_filter(const pb::AclFilter& from) {
  AclFilter filter;
  ASSIGN_OR_RETURN(filter.pattern, choice_of(from.pattern_type(), AclFilter::Pattern::kAny,
                                             AclFilter::Pattern::kPrefixed));
  if (from.has_resource_type()) {
    ASSIGN_OR_RETURN(filter.resource, resource_of(from.resource_type()));
  }
  if (from.has_name()) filter.name = from.name();
  if (from.has_principal()) filter.principal = from.principal();
  if (from.has_host()) filter.host = from.host();
  if (from.has_operation()) {
    ASSIGN_OR_RETURN(filter.operation, operation_of(from.operation()));
  }
  if (from.has_permission()) {
    ASSIGN_OR_RETURN(filter.permission, permission_of(from.permission()));
  }
  return filter;
}

Result<ScramChange> read_scram_change(const pb::ScramChange& from) {
  ScramChange change{{from.user(), {}}, std::nullopt};
  ASSIGN_OR_RETURN(change.id.mechanism,
                   choice_of(from.mechanism(), ScramMechanism::kSha256, ScramMechanism::kSha512));
  if (from.iterations() == 0) return change;
  if (from.iterations() > number_of(kScramIterationsMax))
    return malformed("a credential with too many iterations");
  change.credential = ScramCredential{from.salt(), from.stored_key(), from.server_key(),
                                      static_cast<std::int32_t>(from.iterations())};
  return change;
}

}  // namespace

void fill_acl(const Acl& from, pb::Acl& to) {
  to.set_resource_type(number_of(from.resource));
  to.set_pattern_type(number_of(from.pattern));
  to.set_name(from.name);
  to.set_principal(from.principal);
  to.set_host(from.host);
  to.set_operation(number_of(from.operation));
  to.set_permission(number_of(from.permission));
}

Result<Acl> read_acl(const pb::Acl& from) {
  Acl acl{.name = from.name(), .principal = from.principal(), .host = from.host()};
  ASSIGN_OR_RETURN(acl.resource, resource_of(from.resource_type()));
  ASSIGN_OR_RETURN(acl.pattern,
                   choice_of(from.pattern_type(), PatternType::kLiteral, PatternType::kPrefixed));
  ASSIGN_OR_RETURN(acl.operation, operation_of(from.operation()));
  ASSIGN_OR_RETURN(acl.permission, permission_of(from.permission()));
  return acl;
}

void fill(const CreateAcls& from, pb::Request& to) {
  auto& body = *to.mutable_create_acls();
  for (const auto& acl : from.acls) fill_acl(acl, *body.add_acls());
}

Result<CreateAcls> read_create_acls(const pb::Request& request) {
  CreateAcls command;
  RETURN_IF_ERROR(read_each(request.create_acls().acls(), command.acls, read_acl));
  return command;
}

void fill(const DeleteAcls& from, pb::Request& to) {
  auto& body = *to.mutable_delete_acls();
  for (const auto& filter : from.filters) fill(filter, *body.add_filters());
}

Result<DeleteAcls> read_delete_acls(const pb::Request& request) {
  DeleteAcls command;
  RETURN_IF_ERROR(read_each(request.delete_acls().filters(), command.filters, read_filter));
  return command;
}

void fill(const AlterScramCredentials& from, pb::Request& to) {
  auto& body = *to.mutable_alter_scram_credentials();
  body.set_only_first(from.only_first);
  for (const auto& change : from.changes) {
    auto& added = *body.add_changes();
    added.set_user(change.id.user);
    added.set_mechanism(number_of(change.id.mechanism));
    if (!change.credential) continue;
    added.set_iterations(static_cast<std::uint32_t>(change.credential->iterations));
    added.set_salt(change.credential->salt);
    added.set_stored_key(change.credential->stored_key);
    added.set_server_key(change.credential->server_key);
  }
}

Result<AlterScramCredentials> read_alter_scram_credentials(const pb::Request& request) {
  AlterScramCredentials command;
  command.only_first = request.alter_scram_credentials().only_first();
  RETURN_IF_ERROR(
      read_each(request.alter_scram_credentials().changes(), command.changes, read_scram_change));
  return command;
}

}  // namespace millrace::controller::commands
