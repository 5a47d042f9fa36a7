#include "broker/handlers/11_join_group.h"

#include <algorithm>

#include "base/utf8.h"
#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

namespace {

/// Other members receive these strings, and some clients fail on invalid UTF-8.
bool join_has_utf8_strings(const kafka::JoinGroupRequest& request) {
  return is_utf8(request.member_id) && is_utf8(request.group_instance_id.value_or("")) &&
         is_utf8(request.protocol_type) &&
         std::all_of(request.protocols.begin(), request.protocols.end(),
                     [](const auto& protocol) { return is_utf8(protocol.name); });
}

bool fits_a_group(const kafka::JoinGroupRequest& request) {
  std::size_t bytes = 0;
  for (const auto& protocol : request.protocols)
    bytes += protocol.name.size() + protocol.metadata.size();
  return bytes <= kCoordinatorBatchBytesMax;
}

}  // namespace

void start_join_group(HandlerContext& context, Call call, kafka::JoinGroupRequest request) {
  if (!join_has_utf8_strings(request) || !fits_a_group(request)) {
    const auto refused =
        error_response(GroupRequest(std::move(request)), kafka::KafkaError::kInvalidRequest);
    return context.reply(call, std::get<kafka::JoinGroupResponse>(refused));
  }
  forward_to_group_coordinator<kafka::JoinGroupResponse>(context, std::move(call),
                                                         std::move(request));
}

}  // namespace millrace::broker
