#pragma once

#include "base/error.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// Returns the Kafka error code for a Millrace error code. This is the one general mapping, shared
/// by all handlers.
kafka::KafkaError to_kafka(ErrorCode code);

}  // namespace millrace::broker
