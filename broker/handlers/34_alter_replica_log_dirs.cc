#include "broker/handlers/34_alter_replica_log_dirs.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

KafkaError check_replica_log_dir(HandlerContext& context, const std::string& path,
                                 const std::string& topic, PartitionIndex partition) {
  if (path != context.config().log_directory) return KafkaError::kLogDirNotFound;
  const controller::Topic* const known = context.metadata().image().topic(std::string_view(topic));
  const auto index = static_cast<std::size_t>(partition.value());
  if (known == nullptr || index >= known->partitions.size())
    return KafkaError::kUnknownTopicOrPartition;
  const bool is_here = contains(known->partitions[index].replicas, context.config().node_id);
  return is_here ? KafkaError::kNone : KafkaError::kReplicaNotAvailable;
}

}  // namespace

void start_alter_replica_log_dirs(HandlerContext& context, Call call,
                                  kafka::AlterReplicaLogDirsRequest request) {
  const bool is_allowed = context.access(call).cluster(Operation::kAlter);
  kafka::AlterReplicaLogDirsResponse response;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      for (const PartitionIndex partition : topic.partitions) {
        auto& judged = result.partitions.emplace_back();
        judged.partition_index = partition;
        judged.error_code =
            is_allowed ? check_replica_log_dir(context, directory.path, topic.name, partition)
                       : KafkaError::kClusterAuthorizationFailed;
      }
    }
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
