#pragma once

#include <memory>
#include <vector>

#include "controller/metadata/acl.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

/// Adds or removes an ACL.
struct AclRecord {
  Acl acl;
  bool is_removed = false;

  static const RecordKind<AclRecord> kKind;
  friend bool operator==(const AclRecord&, const AclRecord&) = default;
};

/// Each ACL succeeds or fails by itself. One that exists already is a success, as in Kafka.
struct CreateAcls {
  std::vector<Acl> acls;

  static const CommandKind<CreateAcls> kKind;
  friend bool operator==(const CreateAcls&, const CreateAcls&) = default;
};

/// Deletes every ACL that matches one of the filters; ItemResult::acls lists them.
struct DeleteAcls {
  std::vector<AclFilter> filters;

  static const CommandKind<DeleteAcls> kKind;
  friend bool operator==(const DeleteAcls&, const DeleteAcls&) = default;
};

struct AclsImage {
  using Records = TypeList<AclRecord>;
  using Commands = TypeList<CreateAcls, DeleteAcls>;

  /// Never null. Another pointer means that an ACL has changed.
  std::shared_ptr<const Acls> acls = std::make_shared<const Acls>();
};

/// See item_hash.h.
std::uint64_t hash_of_acl(const Acl& acl);

}  // namespace millrace::controller
