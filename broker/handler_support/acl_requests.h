#pragma once

#include <optional>
#include <string>

#include "broker/requests/handler_context.h"
#include "controller/metadata/acl.h"
#include "proto/kafka/messages/create_acls.h"
#include "proto/kafka/messages/delete_acls.h"

/// Code that the handlers of DescribeAcls, CreateAcls and DeleteAcls share.
namespace millrace::broker {

struct AclError {
  kafka::KafkaError error;
  std::string message;

  /// Sets the error code and message of `row`, which is a response or a part of one.
  template <class Row>
  void write_to(Row& row) const {
    row.error_code = error;
    row.error_message = message;
  }
};
AclError to_acl_error(const Error& error);

/// Returns an error if the client cannot describe (kDescribe) or change (kAlter) ACLs on this node.
std::optional<AclError> check_acl_request(HandlerContext& context, const Call& call,
                                          Operation operation);
/// Like check_acl_request(), but also returns an error if `count`, the number of changes in the
/// request, exceeds `count_max`.
std::optional<AclError> check_acl_changes(HandlerContext& context, const Call& call,
                                          std::size_t count, std::size_t count_max);

/// Convert an ACL or an ACL filter from its form in the request. Errors: kInvalidRequest.
Result<controller::Acl> parse_acl(const kafka::CreateAclsRequest::AclCreation& creation);
Result<controller::AclFilter> parse_acl_filter(
    const kafka::DeleteAclsRequest::DeleteAclsFilter& asked);

}  // namespace millrace::broker
