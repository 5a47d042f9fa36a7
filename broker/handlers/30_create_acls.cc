#include "broker/handlers/30_create_acls.h"

#include "broker/handler_support/acl_requests.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {
namespace {

class PendingCreateAcls final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  kafka::CreateAclsResponse response;
  std::vector<std::size_t> places;  // for each item of the command, its index in the response

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    for (std::size_t item = 0; item < places.size(); ++item) {
      if (const Error* const error = error_of(result, item))
        to_acl_error(*error).write_to(response.results[places[item]]);
    }
    context.reply(call_, response);
  }
};

}  // namespace

void start_create_acls(HandlerContext& context, Call call, kafka::CreateAclsRequest request) {
  const auto refusal = check_acl_changes(context, call, request.creations.size(), kAclCreationsMax);
  auto creating = std::make_unique<PendingCreateAcls>(call);
  controller::CreateAcls command;
  for (const auto& creation : request.creations) {
    auto& row = creating->response.results.emplace_back();
    row.error_message.reset();
    if (refusal) {
      refusal->write_to(row);
    } else if (auto acl = parse_acl(creation)) {
      context.audit().add_access_change(call, Operation::kCreate,
                                        "ACL " + controller::describe(*acl));
      creating->places.push_back(creating->response.results.size() - 1);
      command.acls.push_back(std::move(*acl));
    } else {
      to_acl_error(acl.error()).write_to(row);
    }
  }
  if (command.acls.empty()) return context.reply(call, creating->response);
  submit_and_wait(context, std::move(creating), controller::Command{std::move(command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
