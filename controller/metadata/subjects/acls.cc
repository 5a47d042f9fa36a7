#include "controller/metadata/subjects/acls.h"

#include "controller/metadata/codec.h"
#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

// --- The record ---

void fill_acl_record(const AclRecord& from, metadata::v1::Record& entry) {
  entries::fill_acl(from.acl, *entry.mutable_acl());
  entry.mutable_acl()->set_removed(from.is_removed);
}

Result<AclRecord> read_acl_record(const metadata::v1::Record& entry) {
  RETURN_IF_ERROR(entries::check_known(entry.acl()));
  ASSIGN_OR_RETURN(Acl acl, entries::read_acl(entry.acl()));
  return AclRecord{std::move(acl), entry.acl().removed()};
}

Status apply_acl(const AclRecord& record, ImageChange& change) {
  Acls& acls = change.own(change.subject<AclsImage>().acls);
  const bool is_changed = record.is_removed ? acls.erase(record.acl) : acls.insert(record.acl);
  if (!is_changed) return misfit("an added ACL exists already, or a removed ACL does not");
  const std::uint64_t hash = hash_of_acl(record.acl);
  change.replace_hash(record.is_removed ? hash : 0, record.is_removed ? 0 : hash);
  return {};
}

std::uint64_t hash_of_acls(const MetadataImage& image) {
  std::uint64_t sum = 0;
  for (const Acl& acl : *image.acls()) sum += hash_of_acl(acl);
  return sum;
}

void snapshot_acls(const MetadataImage& image, SnapshotRecords& out) {
  for (const Acl& acl : *image.acls()) out.add(AclRecord{acl});
}

// --- Commands ---

Result<ResourceType> resource_of(std::uint32_t number) {
  return commands::choice_of(number, ResourceType::kTopic, ResourceType::kUser);
}
Result<Operation> operation_of(std::uint32_t number) {
  return commands::choice_of(number, Operation::kAll, Operation::kTwoPhaseCommit);
}
Result<Permission> permission_of(std::uint32_t number) {
  return commands::choice_of(number, Permission::kDeny, Permission::kAllow);
}

void fill_filter(const AclFilter& from, command::v1::AclFilter& to) {
  if (from.resource) to.set_resource_type(static_cast<std::uint32_t>(*from.resource));
  to.set_pattern_type(static_cast<std::uint32_t>(from.pattern));
  if (from.name) to.set_name(*from.name);
  if (from.principal) to.set_principal(*from.principal);
  if (from.host) to.set_host(*from.host);
  if (from.operation) to.set_operation(static_cast<std::uint32_t>(*from.operation));
  if (from.permission) to.set_permission(static_cast<std::uint32_t>(*from.permission));
}

Result<AclFilter> read_filter(const command::v1::AclFilter& from) {
  AclFilter filter;
  ASSIGN_OR_RETURN(filter.pattern,
                   commands::choice_of(from.pattern_type(), AclFilter::Pattern::kAny,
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

void fill_create_acls(const CreateAcls& from, command::v1::Request& to) {
  auto& body = *to.mutable_create_acls();
  for (const auto& acl : from.acls) commands::fill_acl(acl, *body.add_acls());
}

Result<CreateAcls> read_create_acls(const command::v1::Request& request) {
  CreateAcls command;
  RETURN_IF_ERROR(
      commands::read_each(request.create_acls().acls(), command.acls, commands::read_acl));
  return command;
}

void fill_delete_acls(const DeleteAcls& from, command::v1::Request& to) {
  auto& body = *to.mutable_delete_acls();
  for (const auto& filter : from.filters) fill_filter(filter, *body.add_filters());
}

Result<DeleteAcls> read_delete_acls(const command::v1::Request& request) {
  DeleteAcls command;
  RETURN_IF_ERROR(
      commands::read_each(request.delete_acls().filters(), command.filters, read_filter));
  return command;
}

}  // namespace

constinit const RecordKind<AclRecord> AclRecord::kKind{
    .field = metadata::v1::Record::kAcl,
    .version = since_version<kSecurityVersion>,
    .encode = fill_acl_record,
    .decode = read_acl_record,
    .apply = apply_acl,
    .hash = hash_of_acls,
    .snapshot = snapshot_acls,
};

constinit const CommandKind<CreateAcls> CreateAcls::kKind{
    .field = command::v1::Request::kCreateAcls,
    .is_admin_command = true,
    .version = since_version<kSecurityVersion>,
    .encode = fill_create_acls,
    .decode = read_create_acls,
};

constinit const CommandKind<DeleteAcls> DeleteAcls::kKind{
    .field = command::v1::Request::kDeleteAcls,
    .is_admin_command = true,
    .version = since_version<kSecurityVersion>,
    .encode = fill_delete_acls,
    .decode = read_delete_acls,
};

std::uint64_t hash_of_acl(const Acl& acl) {
  ItemHash hash(ItemKind::kAcl);
  hash.add(static_cast<std::int8_t>(acl.resource)).add(static_cast<std::int8_t>(acl.pattern));
  hash.add(std::string_view(acl.name)).add(std::string_view(acl.principal));
  hash.add(std::string_view(acl.host)).add(static_cast<std::int8_t>(acl.operation));
  return hash.add(static_cast<std::int8_t>(acl.permission)).value();
}

void commands::fill_acl(const Acl& from, command::v1::Acl& to) {
  to.set_resource_type(static_cast<std::uint32_t>(from.resource));
  to.set_pattern_type(static_cast<std::uint32_t>(from.pattern));
  to.set_name(from.name);
  to.set_principal(from.principal);
  to.set_host(from.host);
  to.set_operation(static_cast<std::uint32_t>(from.operation));
  to.set_permission(static_cast<std::uint32_t>(from.permission));
}

Result<Acl> commands::read_acl(const command::v1::Acl& from) {
  Acl acl{.name = from.name(), .principal = from.principal(), .host = from.host()};
  ASSIGN_OR_RETURN(acl.resource, resource_of(from.resource_type()));
  ASSIGN_OR_RETURN(acl.pattern, commands::choice_of(from.pattern_type(), PatternType::kLiteral,
                                                    PatternType::kPrefixed));
  ASSIGN_OR_RETURN(acl.operation, operation_of(from.operation()));
  ASSIGN_OR_RETURN(acl.permission, permission_of(from.permission()));
  return acl;
}

}  // namespace millrace::controller
