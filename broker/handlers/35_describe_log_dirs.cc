#include "broker/handlers/35_describe_log_dirs.h"

#include <algorithm>
#include <set>

#include "broker/node_health.h"
#include "broker/requests/error_map.h"
#include "broker/requests/fan_out_request.h"
#include "broker/transactions/late_transaction.h"
#include "controller/metadata/broker_flags.h"

namespace millrace::broker {

namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;
using kafka::KafkaError;

bool hides_topics(HandlerContext& context, const Call& call) {
  const Access access = context.access(call).unaudited();
  return std::ranges::any_of(context.metadata().image().topics(),
                             [&](const controller::Topic* topic) {
                               return !access.topic(Operation::kDescribe, topic->name);
                             });
}

class PendingDescribeLogDirs final : public FanOutRequest<ReplicaInfoResponse> {
 public:
  explicit PendingDescribeLogDirs(Call call) : FanOutRequest(std::move(call), 0) {}

  struct Part {
    std::string topic;
    TopicPartitionId id;
  };

  std::uint32_t add(Part part) {
    parts_.push_back(std::move(part));
    responses_.emplace_back();
    expect();
    return static_cast<std::uint32_t>(parts_.size() - 1);
  }

  void finish(HandlerContext& context) override {
    DescribeLogDirsResponse response;
    const health::NodeCondition status = node_condition_of(context.config(), context.metadata());
    response.throttle = status.throttles;
    response.topics_to_recompress = status.topics_to_recompress;
    response.unknown_racks = status.unknown_racks;
    response.has_authorizer = status.has_authorizer;
    response.hides_topics = response.has_authorizer && hides_topics(context, call_);
    auto& directory = response.results.emplace_back();
    directory.log_dir = context.config().log_directory;
    if (const auto& space_of = context.config().disk_space) {
      if (const auto space = space_of()) {
        directory.total_bytes = static_cast<std::int64_t>(space->total_bytes);
        directory.usable_bytes = static_cast<std::int64_t>(space->free_bytes);
      }
    }
    directory.is_cordoned =
        controller::is_cordoned(context.metadata().image(), context.config().node_id);
    directory.is_full = status.is_disk_full;
    directory.slow_reason = status.slow_disk;
    for (const NodeLink& link : status.links)
      response.links.push_back(
          {link.to, link.is_broken, link.slow_round_trip_ms, link.has_other_metadata});
    response.certificate_state = static_cast<std::int8_t>(status.certificate);
    response.certificate_problem = status.certificate_problem;
    for (std::size_t slot = 0; slot < parts_.size(); ++slot) {
      if (responses_[slot].error && responses_[slot].error->code == ErrorCode::kStorageError) {
        directory.error_code = KafkaError::kKafkaStorageError;  // out of use as a whole
        directory.topics.clear();
        break;
      }
      if (responses_[slot].error) continue;  // not in the directory
      const Part& part = parts_[slot];
      if (directory.topics.empty() || directory.topics.back().name != part.topic) {
        directory.topics.emplace_back().name = part.topic;
      }
      auto& partition = directory.topics.back().partitions.emplace_back();
      partition.partition_index = part.id.partition;
      partition.partition_size = static_cast<std::int64_t>(responses_[slot].bytes);
      if (const auto& compaction = responses_[slot].compaction) {
        partition.compacted_end = compaction->end;
        partition.dirty_ratio = compaction->dirty_ratio;
        partition.compaction_error = compaction->error;
      }
      const ScrubStats& scrub = responses_[slot].scrub;
      partition.scrubbed_ms = scrub.completed.value();
      partition.damage = scrub.damage;
      partition.waits_for_repair = scrub.waits_for_repair;
      const auto& open = responses_[slot].oldest_transaction;
      if (is_late(open, context.metadata().settings(), context.now().wall)) {
        partition.late_producer_id = open->producer;
        partition.late_transaction_offset = open->first_offset;
      }
    }
    context.reply(call_, response);
  }

 private:
  std::vector<Part> parts_;
};

std::set<std::pair<std::string_view, PartitionIndex>> partitions_named(
    const DescribeLogDirsRequest& request) {
  std::set<std::pair<std::string_view, PartitionIndex>> named;
  if (!request.topics) return named;
  for (const auto& topic : *request.topics) {
    for (const PartitionIndex index : topic.partitions) named.emplace(topic.topic, index);
  }
  return named;
}

}  // namespace

void start_describe_log_dirs(HandlerContext& context, Call call, DescribeLogDirsRequest request) {
  if (!context.access(call).cluster(Operation::kDescribe)) {
    DescribeLogDirsResponse refusal;
    refusal.error_code = KafkaError::kClusterAuthorizationFailed;
    context.reply(call, refusal);
    return;
  }
  const Token token = context.pending().next_token();
  const auto named = partitions_named(request);
  auto measuring = std::make_unique<PendingDescribeLogDirs>(std::move(call));
  for (const controller::Topic* topic : context.metadata().image().topics()) {
    for (std::size_t index = 0; index < topic->partitions.size(); ++index) {
      const auto& replicas = topic->partitions[index].replicas;
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(index))};
      const bool is_here =
          std::find(replicas.begin(), replicas.end(), context.config().node_id) != replicas.end();
      if (!is_here || (request.topics && !named.contains({topic->name, id.partition}))) continue;
      context.send_to_shard(
          context.owner_of(id),
          ReplicaInfoRequest{context.reply_address(token), measuring->add({topic->name, id}), id});
    }
  }
  if (measuring->is_complete()) {
    measuring->finish(context);
  } else {
    context.pending().add(token, std::move(measuring));
  }
}

}  // namespace millrace::broker
