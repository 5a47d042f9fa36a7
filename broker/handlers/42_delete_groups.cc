#include "broker/handlers/42_delete_groups.h"

#include <set>

#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

class PendingDeleteGroups final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  using PendingRequestFor::PendingRequestFor;

  kafka::DeleteGroupsResponse response;
  std::size_t outstanding = 0;

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& answer) override {
    response.results[answer.slot].error_code = std::get<KafkaError>(answer.response);
    if (--outstanding > 0) return false;
    context.reply(call_, response);
    return true;
  }
};

}  // namespace

void start_delete_groups(HandlerContext& context, Call call, kafka::DeleteGroupsRequest request) {
  const Token token = context.pending().next_token();
  auto deleting = std::make_unique<PendingDeleteGroups>(call);
  std::set<std::string> named;
  for (const std::string& id : request.groups_names) {
    if (!named.insert(id).second) continue;
    const std::size_t slot = deleting->response.results.size();
    const GroupCoordinatorLookup place =
        find_group_coordinator(context, call, Operation::kDelete, id);
    deleting->response.results.push_back({id, place.error, {}});
    if (place.error != KafkaError::kNone) continue;
    send_to_group_coordinator(context, call, token, static_cast<std::uint32_t>(slot), place.id,
                              DeleteGroup{id});
    ++deleting->outstanding;
  }
  if (deleting->outstanding == 0) return context.reply(call, deleting->response);
  context.pending().add(token, std::move(deleting));
}

}  // namespace millrace::broker
