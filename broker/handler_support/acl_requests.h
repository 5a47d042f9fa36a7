#pragma once

#include <optional>
#include <string>

#include "broker/requests/handler_context.h"
#include "controller/metadata/acl.h"
#include "proto/kafka/messages/create_acls.h"
#include "proto/kafka/messages/delete_acls.h"

/// What DescribeAcls, CreateAcls and DeleteAcls share.
namespace millrace::broker {

struct AclRefusal {
  kafka::KafkaError error;
  std::string message;

  /// `row`: any part of a response that has an error.
  template <class Row>
  void put_into(Row& row) const {
    row.error_code = error;
    row.error_message = message;
  }
};
AclRefusal acl_refusal_of(const Error& error);

/// Why this client cannot see (kDescribe) or change (kAlter) any ACL at this node.
std::optional<AclRefusal> check_acl_request(HandlerContext& context, const Call& call,
                                            Operation operation);
/// The same for a request with `count` changes, of which it may have `count_max`.
std::optional<AclRefusal> check_acl_changes(HandlerContext& context, const Call& call,
                                            std::size_t count, std::size_t count_max);

/// Errors of both: kInvalidRequest.
Result<controller::Acl> parse_acl(const kafka::CreateAclsRequest::AclCreation& creation);
Result<controller::AclFilter> parse_acl_filter(
    const kafka::DeleteAclsRequest::DeleteAclsFilter& asked);

}  // namespace millrace::broker
