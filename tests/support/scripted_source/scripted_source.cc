#include "tests/support/scripted_source/scripted_source.h"

#include <algorithm>

#include "proto/kafka/codec/frame.h"
#include "proto/kafka/messages/api_versions.h"
#include "proto/kafka/messages/describe_configs.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/list_offsets.h"
#include "proto/kafka/messages/metadata.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/messages/offset_for_leader_epoch.h"

namespace millrace::sim {
namespace {

using kafka::ApiKey;
using kafka::KafkaError;

constexpr NodeId kSourceBroker{100};

kafka::ApiVersionsResponse serve(ScriptedSource& source,
                                 const kafka::ApiVersionsRequest& /*request*/) {
  const std::map<ApiKey, std::int16_t> of_kafka_2_1{
      {ApiKey::kFetch, 10},          {ApiKey::kListOffsets, 4},         {ApiKey::kMetadata, 7},
      {ApiKey::kOffsetFetch, 5},     {ApiKey::kListGroups, 2},          {ApiKey::kDescribeAcls, 1},
      {ApiKey::kDescribeConfigs, 2}, {ApiKey::kOffsetForLeaderEpoch, 2}};
  kafka::ApiVersionsResponse response;
  for (const auto& [key, old_max] : of_kafka_2_1)
    response.api_keys.push_back(
        {static_cast<std::int16_t>(key), 0, source.is_old ? old_max : kafka::api_info(key).max});
  return response;
}

kafka::MetadataResponse serve(ScriptedSource& source, const kafka::MetadataRequest& request) {
  CHECK(!request.allow_auto_topic_creation);
  std::vector<std::string> names;
  if (request.topics) {
    for (const auto& topic : *request.topics) names.push_back(topic.name.value_or(""));
  } else {
    for (const auto& [name, topic] : source.topics) names.push_back(name);
  }
  kafka::MetadataResponse response;
  response.cluster_id = source.cluster_id;
  response.brokers.push_back({kSourceBroker, "source.test", 9092});
  for (const std::string& name : names) {
    auto& described = response.topics.emplace_back();
    described.name = name;
    const auto topic = source.topics.find(name);
    if (topic == source.topics.end()) {
      described.error_code = KafkaError::kUnknownTopicOrPartition;
      continue;
    }
    described.topic_id = topic->second.id;
    constexpr std::int32_t kRead = 1 << 3;
    constexpr std::int32_t kDescribe = 1 << 8;
    if (request.include_topic_authorized_operations)
      described.topic_authorized_operations = kDescribe | (topic->second.is_readable ? kRead : 0);
    for (const SourcePartition& partition : topic->second.partitions) {
      const PartitionIndex index(static_cast<std::int32_t>(described.partitions.size()));
      described.partitions.push_back({KafkaError::kNone, index, kSourceBroker, partition.epoch});
    }
  }
  return response;
}

/// Returns the partition, or null after setting `error`.
const SourcePartition* find_served(ScriptedSource& source, const std::string& name, TopicId id,
                                   PartitionIndex index, LeaderEpoch epoch, KafkaError& error) {
  const auto topic = std::ranges::find_if(
      source.topics, [&](const auto& each) { return each.first == name || each.second.id == id; });
  const auto position = static_cast<std::size_t>(index.value());
  if (topic == source.topics.end() || position >= topic->second.partitions.size()) {
    error = name.empty() ? KafkaError::kUnknownTopicId : KafkaError::kUnknownTopicOrPartition;
    return nullptr;
  }
  const SourcePartition& partition = topic->second.partitions[position];
  error = partition.error;
  if (epoch < partition.epoch) error = KafkaError::kFencedLeaderEpoch;
  if (epoch > partition.epoch) error = KafkaError::kUnknownLeaderEpoch;
  if (!topic->second.is_readable) error = KafkaError::kTopicAuthorizationFailed;
  return error == KafkaError::kNone ? &partition : nullptr;
}

/// As in Kafka, the records end in a partial batch at the limit, but the first batch of the
/// response is always whole.
std::vector<std::uint8_t> read_source(const SourcePartition& partition, Offset from,
                                      std::size_t limit, bool is_first) {
  std::vector<std::uint8_t> records;
  auto batch = std::ranges::partition_point(
      partition.batches, [&](const auto& each) { return each.header.end_offset() <= from; });
  for (; batch != partition.batches.end() && records.size() < limit; ++batch) {
    if (batch->header.end_offset() > partition.end - partition.uncommitted) break;
    if (is_first && records.empty()) limit = std::max(limit, batch->bytes.size());
    records.insert(records.end(), batch->bytes.view().begin(), batch->bytes.view().end());
  }
  records.resize(std::min(records.size(), limit));
  return records;
}

kafka::FetchResponse serve(ScriptedSource& source, const kafka::FetchRequest& request) {
  kafka::FetchResponse response;
  response.throttle_time_ms = std::exchange(source.next_throttle_ms, 0);
  if (response.throttle_time_ms > 0) return response;
  const auto limit = static_cast<std::size_t>(
      request.max_wait_ms < source.read_ms ? 0
                                           : std::min(request.max_bytes, source.fetch_bytes_max));
  std::size_t bytes = 0;
  for (const auto& topic : request.topics) {
    auto& results = response.responses.emplace_back();
    results.topic = topic.topic;
    results.topic_id = topic.topic_id;
    for (const auto& wanted : topic.partitions) {
      auto& result = results.partitions.emplace_back();
      result.partition_index = wanted.partition;
      const SourcePartition* const partition =
          find_served(source, topic.topic, topic.topic_id, wanted.partition,
                      wanted.current_leader_epoch, result.error_code);
      if (partition == nullptr) continue;
      if (wanted.fetch_offset < partition->start || wanted.fetch_offset > partition->end) {
        result.error_code = KafkaError::kOffsetOutOfRange;
        continue;
      }
      result.high_watermark = partition->end - partition->uncommitted;
      result.log_start_offset = partition->start;
      result.records = BytesChain(SharedBytes::own(read_source(
          *partition, wanted.fetch_offset, limit - std::min(limit, bytes), bytes == 0)));
      bytes += result.records->size();
    }
  }
  return response;
}

bool has_nothing_new(const kafka::FetchResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (!partition.records || !partition.records->empty()) return false;
    }
  }
  return response.throttle_time_ms == 0;
}

kafka::ListOffsetsResponse serve(ScriptedSource& source, const kafka::ListOffsetsRequest& request) {
  kafka::ListOffsetsResponse response;
  for (const auto& topic : request.topics) {
    response.topics.push_back({topic.name});
    for (const auto& wanted : topic.partitions) {
      CHECK(wanted.timestamp == TimestampMs(-2));
      auto& result = response.topics.back().partitions.emplace_back();
      result.partition_index = wanted.partition_index;
      if (const auto* partition = find_served(source, topic.name, {}, wanted.partition_index,
                                              wanted.current_leader_epoch, result.error_code))
        result.offset = partition->start;
    }
  }
  return response;
}

kafka::OffsetForLeaderEpochResponse serve(ScriptedSource& source,
                                          const kafka::OffsetForLeaderEpochRequest& request) {
  kafka::OffsetForLeaderEpochResponse response;
  for (const auto& topic : request.topics) {
    response.topics.push_back({topic.topic});
    for (const auto& wanted : topic.partitions) {
      auto& result = response.topics.back().partitions.emplace_back();
      result.partition = wanted.partition;
      if (const auto* partition = find_served(source, topic.topic, {}, wanted.partition,
                                              wanted.current_leader_epoch, result.error_code))
        result.end_offset = partition->end;
    }
  }
  return response;
}

kafka::DescribeConfigsResponse serve(ScriptedSource& source,
                                     const kafka::DescribeConfigsRequest& request) {
  kafka::DescribeConfigsResponse response;
  for (const auto& resource : request.resources) {
    auto& result = response.results.emplace_back();
    result.resource_name = resource.resource_name;
    const auto topic = source.topics.find(resource.resource_name);
    if (topic == source.topics.end()) {
      result.error_code = KafkaError::kUnknownTopicOrPartition;
    } else if (!topic->second.shows_configs) {
      result.error_code = KafkaError::kTopicAuthorizationFailed;
    } else {
      for (const auto& [name, value] : topic->second.configs)
        result.configs.push_back({name, value});
    }
  }
  return response;
}

kafka::DescribeAclsResponse serve(ScriptedSource& source,
                                  const kafka::DescribeAclsRequest& /*request*/) {
  kafka::DescribeAclsResponse response;
  if (!source.may_describe_cluster) response.error_code = KafkaError::kClusterAuthorizationFailed;
  response.resources = source.acls;
  return response;
}

kafka::ListGroupsResponse serve(ScriptedSource& source,
                                const kafka::ListGroupsRequest& /*request*/) {
  kafka::ListGroupsResponse response;
  for (const auto& [id, group] : source.groups)
    response.groups.push_back({id, "consumer", group.has_members ? "Stable" : "Empty"});
  return response;
}

kafka::OffsetFetchResponse serve(ScriptedSource& source, const kafka::OffsetFetchRequest& request) {
  const ScriptedSource::Group& group = source.groups[request.group_id];
  const bool is_unstable = request.require_stable && group.has_open_transaction;
  kafka::OffsetFetchResponse response;
  for (const auto& [partition, offset] : group.offsets) {
    response.topics.push_back(
        {partition.first,
         {{PartitionIndex(partition.second), is_unstable ? kNoOffset : offset, LeaderEpoch(1'000),
           "of the source", is_unstable ? KafkaError::kUnstableOffsetCommit : KafkaError::kNone}}});
  }
  return response;
}

template <class Request>
std::optional<Result<SharedBytes>> respond_to(ScriptedSource& source,
                                              const kafka::RequestHeader& header,
                                              kafka::Reader& body, bool may_wait) {
  const auto response = serve(source, Request::decode(body, header.request_api_version).value());
  if constexpr (std::is_same_v<Request, kafka::FetchRequest>) {
    if (may_wait && has_nothing_new(response)) return std::nullopt;
    ++source.fetches;
  }
  const auto frame =
      kafka::encode_response(header.correlation_id, header.request_api_version, response);
  CHECK_MSG(frame, to_string(frame.error()));
  return SharedBytes::own(frame->flatten());
}

}  // namespace

ScriptedSource::Topic& ScriptedSource::create_topic(const std::string& name, std::size_t partitions,
                                                    std::map<std::string, std::string> configs) {
  return topics[name] = {TopicId(Uuid({++created_topics_})), std::move(configs),
                         std::vector<SourcePartition>(partitions)};
}

std::optional<Result<SharedBytes>> ScriptedSource::respond(const BytesChain& frame, bool may_wait) {
  if (is_down) return Result<SharedBytes>(fail(ErrorCode::kIo, "the source is down"));
  kafka::Reader body(SharedBytes::own(frame.flatten()));
  const kafka::RequestHeader header = kafka::decode_request_start(body).value().header;
  switch (static_cast<ApiKey>(header.request_api_key)) {
    case ApiKey::kApiVersions:
      return respond_to<kafka::ApiVersionsRequest>(*this, header, body, may_wait);
    case ApiKey::kMetadata:
      return respond_to<kafka::MetadataRequest>(*this, header, body, may_wait);
    case ApiKey::kFetch:
      return respond_to<kafka::FetchRequest>(*this, header, body, may_wait);
    case ApiKey::kListOffsets:
      return respond_to<kafka::ListOffsetsRequest>(*this, header, body, may_wait);
    case ApiKey::kOffsetForLeaderEpoch:
      return respond_to<kafka::OffsetForLeaderEpochRequest>(*this, header, body, may_wait);
    case ApiKey::kDescribeConfigs:
      return respond_to<kafka::DescribeConfigsRequest>(*this, header, body, may_wait);
    case ApiKey::kDescribeAcls:
      return respond_to<kafka::DescribeAclsRequest>(*this, header, body, may_wait);
    case ApiKey::kListGroups:
      return respond_to<kafka::ListGroupsRequest>(*this, header, body, may_wait);
    default:
      CHECK_MSG(static_cast<ApiKey>(header.request_api_key) == ApiKey::kOffsetFetch,
                "a mirror has sent a request that it does not need");
      return respond_to<kafka::OffsetFetchRequest>(*this, header, body, may_wait);
  }
}

}  // namespace millrace::sim
