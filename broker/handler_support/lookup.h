#pragma once

#include <string>
#include <string_view>

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// The partition that a request names, or the error to return for that partition.
struct Lookup {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  const controller::Topic* topic = nullptr;
  TopicPartitionId id;
};

/// Looks up a partition by topic name and index. Checks authorization first, so that an
/// unauthorized client cannot learn whether the topic exists.
Lookup find_partition(HandlerContext& context, const Access& access, Operation operation,
                      const std::string& topic, PartitionIndex index);

inline constexpr std::size_t kTopicNameMax = 249;

/// Returns whether `name` is a valid topic name: 1 to 249 letters, digits, '.', '_' or '-', and
/// neither "." nor "..".
bool is_topic_name(std::string_view name);

}  // namespace millrace::broker
