#pragma once

#include <string>
#include <vector>

#include "broker/fetch/session_cache.h"
#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/fetch.h"

/// Determines the partitions that a Fetch request reads, from the request or its fetch session.
namespace millrace::broker {

/// One partition of a Fetch request. The response is filled in the order of the slots.
struct FetchSlot {
  SessionPartition asked;
  TopicPartitionId id;     // zero topic id: there is no such partition
  std::string topic_name;  // empty when it is not known
  kafka::KafkaError refusal = kafka::KafkaError::kNone;
  NodeId nearer = kNoNode;  // the preferred read replica, in the client's rack
};

struct FetchScope {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // of the whole request
  std::int32_t session_id = 0;                         // 0: none
  bool is_incremental = false;                         // omit unchanged partitions
  std::vector<FetchSlot> slots;
};

/// Opens, continues or closes the request's fetch session. Returns the partitions to read, each
/// with an error if it does not exist or the client may not read it.
FetchScope resolve_fetch_scope(HandlerContext& context, const Call& call,
                               const kafka::FetchRequest& request);

}  // namespace millrace::broker
