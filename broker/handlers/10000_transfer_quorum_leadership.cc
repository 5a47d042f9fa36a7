#include "broker/handlers/10000_transfer_quorum_leadership.h"

#include "broker/handler_support/simple_controller_request.h"

namespace millrace::broker {

using kafka::TransferQuorumLeadershipResponse;

void start_transfer_quorum_leadership(HandlerContext& context, Call call,
                                      kafka::TransferQuorumLeadershipRequest request) {
  using Response = TransferQuorumLeadershipResponse;
  if (!check_alters_this_cluster<Response>(context, call, request.cluster_id)) return;
  submit_and_wait(context, std::make_unique<SimpleControllerRequest<Response>>(call),
                  controller::QuorumCommand{controller::TransferLeadership{request.to_id}},
                  request.timeout_ms);
}

}  // namespace millrace::broker
