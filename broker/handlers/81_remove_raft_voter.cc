#include "broker/handlers/81_remove_raft_voter.h"

#include "broker/handler_support/raft_voter.h"

namespace millrace::broker {

void start_remove_raft_voter(HandlerContext& context, Call call,
                             kafka::RemoveRaftVoterRequest request) {
  using Response = kafka::RemoveRaftVoterResponse;
  const controller::RemoveVoter remove{request.voter_id, request.voter_directory_id};
  if (!check_alters_this_cluster<Response>(context, call, request.cluster_id)) return;
  if (!check_names_voter<Response>(context, call, remove.id, remove.directory)) return;
  submit_and_wait(context, std::make_unique<SimpleControllerRequest<Response>>(call, voter_error),
                  controller::QuorumCommand{remove}, kCommandTimeoutMs);
}

}  // namespace millrace::broker
