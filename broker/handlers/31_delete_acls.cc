#include "broker/handlers/31_delete_acls.h"

#include "broker/handler_support/acl_requests.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {
namespace {

kafka::DeleteAclsResponse::DeleteAclsMatchingAcl deleted_row_of(const controller::Acl& acl) {
  return {.error_message = std::nullopt,
          .resource_type = static_cast<std::int8_t>(acl.resource),
          .resource_name = acl.name,
          .pattern_type = static_cast<std::int8_t>(acl.pattern),
          .principal = acl.principal,
          .host = acl.host,
          .operation = static_cast<std::int8_t>(acl.operation),
          .permission_type = static_cast<std::int8_t>(acl.permission)};
}

/// For the audit log; what is left out matches everything.
std::string describe_filter(const controller::AclFilter& filter) {
  constexpr std::array kPatterns{"", "any", "match", "literal", "prefixed"};
  std::string text =
      fmt::format("ACLs with pattern '{}'", kPatterns.at(static_cast<std::size_t>(filter.pattern)));
  const auto add = [&](const char* field, std::string_view value) {
    text += fmt::format(", {} '{}'", field, value.substr(0, controller::kAclTextBytesMax));
  };
  if (filter.resource) add("type", controller::name_of(*filter.resource));
  if (filter.name) add("name", *filter.name);
  if (filter.principal) add("principal", *filter.principal);
  if (filter.host) add("host", *filter.host);
  if (filter.operation) add("operation", controller::name_of(*filter.operation));
  if (filter.permission)
    add("permission", *filter.permission == controller::Permission::kDeny ? "Deny" : "Allow");
  return text;
}

class PendingDeleteAcls final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  kafka::DeleteAclsResponse response;
  std::vector<std::size_t> places;  // for each item of the command, its index in the response

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    for (std::size_t item = 0; item < places.size(); ++item) {
      auto& row = response.filter_results[places[item]];
      if (const Error* const error = error_of(result, item)) {
        to_acl_error(*error).write_to(row);
        continue;
      }
      for (const auto& acl : result.items[item].acls)
        row.matching_acls.push_back(deleted_row_of(acl));
    }
    context.reply(call_, response);
  }
};

}  // namespace

void start_delete_acls(HandlerContext& context, Call call, kafka::DeleteAclsRequest request) {
  const auto refusal = check_acl_changes(context, call, request.filters.size(), kAclFiltersMax);
  auto deleting = std::make_unique<PendingDeleteAcls>(call);
  controller::DeleteAcls command;
  for (const auto& asked : request.filters) {
    auto& row = deleting->response.filter_results.emplace_back();
    row.error_message.reset();
    if (refusal) {
      refusal->write_to(row);
    } else if (auto filter = parse_acl_filter(asked)) {
      context.audit().add_access_change(call, Operation::kDelete, describe_filter(*filter));
      deleting->places.push_back(deleting->response.filter_results.size() - 1);
      command.filters.push_back(std::move(*filter));
    } else {
      to_acl_error(filter.error()).write_to(row);
    }
  }
  if (command.filters.empty()) return context.reply(call, deleting->response);
  submit_and_wait(context, std::move(deleting), controller::Command{std::move(command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
