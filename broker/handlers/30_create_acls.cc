#include "broker/handlers/30_create_acls.h"

#include "broker/handlers/acl_requests.h"
#include "broker/handlers/commanding.h"

namespace millrace::broker {
namespace {

class CreatingAcls final : public Commanding {
 public:
  using Commanding::Commanding;

  kafka::CreateAclsResponse response;
  std::vector<std::size_t> places;  // in the response, by item of the command

  void finish(Desk& desk, const controller::CommandResult& result) override {
    for (std::size_t item = 0; item < places.size(); ++item) {
      if (const Error* const error = error_of(result, item))
        acl_refusal_of(*error).put_into(response.results[places[item]]);
    }
    desk.reply(call_, response);
  }
};

}  // namespace

void start_create_acls(Desk& desk, Call call, kafka::CreateAclsRequest request) {
  const auto refusal = check_acl_changes(desk, call, request.creations.size(), kAclCreationsMax);
  auto creating = std::make_unique<CreatingAcls>(call);
  controller::CreateAcls command;
  for (const auto& creation : request.creations) {
    auto& row = creating->response.results.emplace_back();
    row.error_message.reset();
    if (refusal) {
      refusal->put_into(row);
    } else if (auto acl = parse_acl(creation)) {
      desk.audit().add_access_change(call, Operation::kCreate, "ACL " + controller::describe(*acl));
      creating->places.push_back(creating->response.results.size() - 1);
      command.acls.push_back(std::move(*acl));
    } else {
      acl_refusal_of(acl.error()).put_into(row);
    }
  }
  if (command.acls.empty()) return desk.reply(call, creating->response);
  submit_and_keep(desk, std::move(creating), controller::Command{std::move(command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
