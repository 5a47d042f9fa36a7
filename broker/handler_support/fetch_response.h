#pragma once

#include <span>

#include "broker/handler_support/fetch_scope.h"
#include "broker/handler_support/read_replicas.h"
#include "proto/kafka/messages/fetch.h"

namespace millrace::broker {

/// A slot that a Fetch request has read or refused.
struct SlotRead {
  SlotIndex index = 0;
  PartitionFetchResult result{};
};

struct BuiltFetchResponse {
  kafka::FetchResponse response;
  std::size_t record_bytes = 0;
  bool has_to_ask_elsewhere = false;     // for a partition; see that function
  bool is_rejected_by_follower = false;  // the same
  bool awaits_new_epoch = false;         // see OldEpochResponse::kEmpty
};

/// Builds the response from `reads`, whose records it takes, and from the session's idle slots.
/// Counts it in the topics' metrics. Requires: `reads` are in the order of
/// FetchSession::begin_read().
BuiltFetchResponse build_fetch_response(HandlerContext& context, Call& call,
                                        const ConsumerLocation& consumer, const FetchScope& scope,
                                        std::span<SlotRead> reads);

}  // namespace millrace::broker
