#pragma once

#include <string>

#include "broker/partition/local_replica.h"

/// The rules that keep the batches of clients apart from those that a mirror has copied. All
/// functions require a usable log.
namespace millrace::broker {

/// The error for a client that wants to change a topic that is not promoted yet.
Error read_only_error(const std::string& topic);

/// Errors: kPolicyViolation if the partition is still mirrored, or if it knows the batch's producer
/// id from copied batches. The batch could then be mistaken for a duplicate, and not be stored.
Status check_client_batch(const LocalReplica& replica, const kafka::BatchHeader& header);

/// Fails unless the partition is still mirrored and `batches` begin at its log end offset.
Status check_copies(const LocalReplica& replica, ByteView batches);

}  // namespace millrace::broker
