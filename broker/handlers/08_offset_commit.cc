#include "broker/handlers/08_offset_commit.h"

#include <algorithm>

#include "base/utf8.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/pending_offset_commit.h"
#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::OffsetCommitRequest;
using kafka::OffsetCommitResponse;

constexpr std::int16_t kCommitsByTopicId = 10;

/// Returns the retention time that versions 2 to 4 may request.
std::optional<std::chrono::milliseconds> retention_of(const OffsetCommitRequest& request) {
  if (request.retention_time_ms < 0) return std::nullopt;
  return std::min(std::chrono::milliseconds(request.retention_time_ms), kGroupTimeMax);
}

/// Sets `name` to the topic's name. Returns the error if its offsets cannot be committed.
KafkaError resolve(HandlerContext& context, const Call& call,
                   const OffsetCommitRequest::OffsetCommitRequestTopic& asked, std::string& name) {
  const controller::MetadataImage& image = context.metadata().image();
  name = asked.name;
  if (call.version >= kCommitsByTopicId) {
    const controller::Topic* const topic = image.topic(asked.topic_id);
    if (topic == nullptr) return KafkaError::kUnknownTopicId;
    name = topic->name;
  }
  if (!context.access(call).topic(Operation::kRead, name))
    return KafkaError::kTopicAuthorizationFailed;
  return image.topic(std::string_view(name)) == nullptr ? KafkaError::kUnknownTopicOrPartition
                                                        : KafkaError::kNone;
}

}  // namespace

void start_offset_commit(HandlerContext& context, Call call, OffsetCommitRequest request) {
  const GroupCoordinatorLookup place =
      find_group_coordinator(context, call, Operation::kRead, request.group_id);
  const bool is_denied = place.error == KafkaError::kGroupAuthorizationFailed;
  CommitOffsets commit{request.group_id,
                       request.generation_id_or_member_epoch,
                       request.member_id,
                       request.group_instance_id,
                       {}};
  auto committing = std::make_unique<PendingOffsetCommit<OffsetCommitResponse>>(call);
  for (const auto& asked : request.topics) {
    if (asked.partitions.empty()) continue;
    auto& topic = committing->response.topics.emplace_back();
    topic.name = asked.name;
    topic.topic_id = asked.topic_id;
    std::string name;
    const KafkaError error = is_denied ? place.error : resolve(context, call, asked, name);
    const controller::Topic* const known = context.metadata().image().topic(std::string_view(name));
    for (const auto& partition : asked.partitions) {
      auto& answer = topic.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      answer.error_code = error;
      if (error != KafkaError::kNone) continue;
      const std::int32_t index = partition.partition_index.value();
      if (index < 0 || static_cast<std::size_t>(index) >= known->partitions.size()) {
        answer.error_code = KafkaError::kUnknownTopicOrPartition;
        continue;
      }
      committing->expect_last();
      commit.offsets.push_back({{name, partition.partition_index},
                                {partition.committed_offset, partition.committed_leader_epoch,
                                 as_utf8(partition.committed_metadata.value_or("")), kNoTimestamp,
                                 known->id, retention_of(request)}});
    }
  }
  commit_offsets(context, place, std::move(commit), std::move(committing));
}

}  // namespace millrace::broker
