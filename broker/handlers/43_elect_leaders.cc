#include "broker/handlers/43_elect_leaders.h"

#include "broker/requests/controller_request.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

constexpr std::int8_t kPreferred = 0;
constexpr std::int8_t kUnclean = 1;

class PendingElectLeaders final : public ControllerRequest {
 public:
  PendingElectLeaders(Call call, std::vector<controller::PartitionName> partitions, bool is_for_all)
      : ControllerRequest(std::move(call)),
        partitions_(std::move(partitions)),
        is_for_all_(is_for_all) {}

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    kafka::ElectLeadersResponse response;
    for (std::size_t item = 0; item < partitions_.size(); ++item) {
      const Error* const error = error_of(result, item);
      // A request for all partitions omits those that need no election from its response.
      if (is_for_all_ && error != nullptr && error->code == ErrorCode::kElectionNotNeeded) continue;
      const auto& [topic, partition] = partitions_[item];
      auto& topics = response.replica_election_results;
      if (topics.empty() || topics.back().topic != topic) topics.emplace_back().topic = topic;
      auto& answer = topics.back().partition_result.emplace_back();
      answer.partition_id = partition;
      if (error == nullptr) continue;
      answer.error_code = to_kafka(error->code);
      answer.error_message = error->message;
    }
    context.reply(call_, response);
  }

 private:
  const std::vector<controller::PartitionName> partitions_;  // as in the command
  const bool is_for_all_;
};

/// Returns the partitions without a leader (unclean election), or without their preferred leader.
std::vector<controller::PartitionName> candidates(const controller::MetadataImage& image,
                                                  bool is_unclean) {
  std::vector<controller::PartitionName> found;
  for (const controller::Topic* topic : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const auto& state = topic->partitions[i];
      const bool is_one =
          is_unclean ? state.leader == kNoNode : state.leader != state.replicas.front();
      if (is_one) found.push_back({topic->name, PartitionIndex(static_cast<std::int32_t>(i))});
    }
  }
  return found;
}

/// Version 0 has no top-level error, only one for each partition.
kafka::ElectLeadersResponse refuse(const Call& call, const kafka::ElectLeadersRequest& request,
                                   KafkaError error) {
  kafka::ElectLeadersResponse response;
  if (call.version > 0) response.error_code = error;
  if (!request.topic_partitions) return response;
  for (const auto& topic : *request.topic_partitions) {
    auto& answer = response.replica_election_results.emplace_back();
    answer.topic = topic.topic;
    for (const PartitionIndex partition : topic.partitions)
      answer.partition_result.push_back({partition, error, {}});
  }
  return response;
}

}  // namespace

void start_elect_leaders(HandlerContext& context, Call call, kafka::ElectLeadersRequest request) {
  if (!context.access(call).cluster(Operation::kAlter))
    return context.reply(call, refuse(call, request, KafkaError::kClusterAuthorizationFailed));
  if (request.election_type != kPreferred && request.election_type != kUnclean)
    return context.reply(call, refuse(call, request, KafkaError::kInvalidRequest));
  controller::ElectLeaders command;
  command.is_unclean = request.election_type == kUnclean;
  const bool is_for_all = !request.topic_partitions.has_value();
  if (is_for_all) {
    command.partitions = candidates(context.metadata().image(), command.is_unclean);
  } else {
    for (const auto& topic : *request.topic_partitions) {
      for (const PartitionIndex partition : topic.partitions)
        command.partitions.push_back({topic.topic, partition});
    }
  }
  if (command.partitions.empty()) return context.reply(call, kafka::ElectLeadersResponse());
  auto electing =
      std::make_unique<PendingElectLeaders>(std::move(call), command.partitions, is_for_all);
  submit_and_wait(context, std::move(electing), controller::Command{std::move(command)},
                  request.timeout_ms);
}

}  // namespace millrace::broker
