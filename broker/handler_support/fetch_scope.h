#pragma once

#include "broker/fetch/fetch_session.h"
#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/fetch.h"

/// Determines the partitions that a Fetch request reads, from the request or its fetch session.
namespace millrace::broker {

struct FetchScope {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // of the whole request
  std::int32_t session_id = 0;                         // 0: the client has no session
  /// Null if the request has no partition to read. Otherwise the request has to release it.
  FetchSession* session = nullptr;
};

[[nodiscard]] std::size_t partition_count_of(const kafka::FetchRequest& request);
/// The most partitions that a request or a session may have; see kUnknownFetchPartitionsMax.
[[nodiscard]] std::size_t fetch_partitions_max(const MetadataView& metadata);

/// Opens, continues or closes the session of the request whose token is `token`. A request without
/// a session id gets its connection's session only if it `may_wait`.
FetchScope resolve_fetch_scope(HandlerContext& context, const Call& call, Token token,
                               const kafka::FetchRequest& request, bool may_wait);

/// Looks up the slot's partition, and refuses it if it does not exist or the client may not read
/// it.
void resolve_slot(HandlerContext& context, const Call& call, FetchSlot& slot);

}  // namespace millrace::broker
