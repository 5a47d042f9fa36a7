#pragma once

#include "broker/handler_support/simple_controller_request.h"

/// Code that the handlers of AddRaftVoter and RemoveRaftVoter share.
namespace millrace::broker {

/// Returns the Kafka error for a failed voter change. AddRaftVoter and RemoveRaftVoter have their
/// own error codes, DUPLICATE_VOTER and VOTER_NOT_FOUND. A change that has to wait for another
/// change gets the retriable REQUEST_TIMED_OUT.
inline kafka::KafkaError voter_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kAlreadyExists:
      return kafka::KafkaError::kDuplicateVoter;
    case ErrorCode::kNotFound:
      return kafka::KafkaError::kVoterNotFound;
    case ErrorCode::kLimitReached:
      return kafka::KafkaError::kRequestTimedOut;
    default:
      return to_kafka(code);
  }
}

/// Replies with an error and returns false unless the request identifies a voter by both a valid
/// node id and a directory id.
template <class Response>
bool check_names_voter(HandlerContext& context, const Call& call, NodeId id,
                       const DirectoryId& directory) {
  if (id < NodeId(0)) {
    refuse<Response>(context, call, kafka::KafkaError::kInvalidRequest,
                     fmt::format("{} is not the id of a node", id.value()));
    return false;
  }
  if (directory.is_zero()) {
    refuse<Response>(context, call, kafka::KafkaError::kInvalidVoterKey,
                     fmt::format("node {} is named without the id of its directory; "
                                 "DescribeQuorum version 2 returns it",
                                 id.value()));
    return false;
  }
  return true;
}

}  // namespace millrace::broker
