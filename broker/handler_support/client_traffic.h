#pragma once

#include "broker/handler_support/read_replicas.h"

namespace millrace::broker {

/// These count the record bytes of one partition in a request as far as they cross zones. A client
/// whose rack is unknown is taken to be in each of the nodes' racks with equal probability.
void count_produced_bytes(HandlerContext& context, const Call& call, const std::string& topic,
                          std::size_t bytes, bool is_compressed);
void count_fetched_bytes(HandlerContext& context, const Call& call, const std::string& topic,
                         std::size_t bytes, const ConsumerLocation& consumer);

}  // namespace millrace::broker
