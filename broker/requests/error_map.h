#pragma once

#include "base/error.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The only mapping from Millrace's error codes to Kafka's.
kafka::KafkaError to_kafka(ErrorCode code);

}  // namespace millrace::broker
