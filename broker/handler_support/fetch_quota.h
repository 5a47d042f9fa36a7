#pragma once

#include <algorithm>

#include "broker/client_quota.h"
#include "broker/requests/handler_context.h"
#include "proto/kafka/codec/writer.h"

/// What Fetch and ShareFetch have to do for consumer_byte_rate and the memory limit.
namespace millrace::broker {

/// Returns fetch.max.bytes, or less if the client's quota requires that; see
/// ClientQuota::admit_fetch().
inline std::size_t admit_fetch(HandlerContext& context, const Call& call,
                               Duration delay_max = Duration::max()) {
  const std::size_t bytes_max = context.metadata().fetch_bytes_max();
  ClientQuota* const quota = call.context.quota;
  return quota == nullptr ? bytes_max
                          : std::min(bytes_max, quota->admit_fetch(context.now().mono, delay_max));
}

/// To be called before the reply, so that the response has the resulting throttle time.
inline void charge_fetched_bytes(const HandlerContext& context, const Call& call,
                                 std::size_t bytes) {
  if (call.context.quota != nullptr && bytes > 0)
    call.context.quota->charge_fetched_bytes(bytes, context.now().mono);
}

/// Notes the records of a response that keep their memory charge, because the encoder does not copy
/// them.
inline void note_charged_records(Call& call, const BytesChain& records) {
  for (const SharedBytes& piece : records.pieces()) {
    if (piece.size() >= kafka::Writer::kReferenceBytesMin) call.charged_bytes += piece.size();
  }
}

}  // namespace millrace::broker
