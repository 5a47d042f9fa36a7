#include "cli/commands/group_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/commands/coordinator_lookup.h"
#include "proto/kafka/codec/consumer_protocol.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/messages/list_offsets.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;

constexpr std::chrono::milliseconds kAskAgain{100};
/// Another node coordinates the groups of one that died within this.
constexpr std::chrono::seconds kTakeOverTime{5};
constexpr std::int16_t kFirstWithManyGroups = 8;   // of OffsetFetch
constexpr std::size_t kBatchBytesMax = 256 << 20;  // decompressed
constexpr std::int64_t kLatest = -1;
constexpr std::int64_t kEarliest = -2;

bool is_loading(const Problem& problem) {
  return problem.code == "COORDINATOR_LOAD_IN_PROGRESS" || problem.code == "NOT_COORDINATOR" ||
         problem.code == "COORDINATOR_NOT_AVAILABLE";
}

std::string attempt(const std::string& group) {
  return "cannot look at group " + group;
}

/// The newest version tells the ids of topics alone.
template <class Topics>
Answer<void> name_topics(Client& client, Topics& topics) {
  const bool are_named = std::none_of(topics.begin(), topics.end(),
                                      [](const auto& topic) { return topic.name.empty(); });
  if (are_named) return {};
  const auto metadata = client.metadata_of_all();
  if (!metadata) return problem(metadata.error());
  std::map<TopicId, std::string> names;
  for (const auto& topic : metadata->topics) names[topic.topic_id] = topic.name.value_or("");
  std::erase_if(topics, [&](const auto& topic) { return !names.contains(topic.topic_id); });
  for (auto& topic : topics) topic.name = names.at(topic.topic_id);
  return {};
}

std::int64_t timestamp_of(const OffsetSpec& at) {
  if (at.kind == OffsetSpec::Kind::kStart) return kEarliest;
  return at.kind == OffsetSpec::Kind::kMoment ? at.value : kLatest;
}

kafka::FetchRequest one_batch(const GroupPartition& id, TopicId topic_id, Offset from) {
  kafka::FetchRequest request;
  request.max_wait_ms = 0;
  request.min_bytes = 0;
  request.max_bytes = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic = id.first;
  topic.topic_id = topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = id.second;
  partition.fetch_offset = from;
  partition.partition_max_bytes = 1;
  return request;
}

/// Of the first record at or after `from`.
std::optional<TimestampMs> time_in(const std::optional<BytesChain>& records, Offset from) {
  if (!records || records->empty()) return std::nullopt;
  const auto bytes = records->flatten();
  const auto header = kafka::parse_batch_header(ByteView(bytes));
  if (!header || header->total_bytes() > bytes.size()) return std::nullopt;
  std::vector<std::uint8_t> storage;
  const auto body = kafka::batch_body(*header, ByteView(bytes).first(header->total_bytes()),
                                      kBatchBytesMax, storage);
  if (!body) return std::nullopt;
  kafka::RecordReader reader(*header, *body);
  kafka::RecordView record;
  while (reader.next(record).value_or(false)) {
    if (record.offset >= from) return record.timestamp;
  }
  return std::nullopt;
}

}  // namespace

Answer<GroupCoordinator> coordinator_of(Client& client, const std::string& group) {
  const auto begin = std::chrono::steady_clock::now();
  const auto is_over = [&](std::chrono::milliseconds patience) {
    return std::chrono::steady_clock::now() + kAskAgain > begin + patience;
  };
  for (;;) {
    auto found = find_coordinator(client, CoordinatorKind::kGroup, group);
    if (!found) return problem(std::move(found).error());
    if (found->error == KafkaError::kNone) {
      auto cluster = client.cluster_metadata();
      if (!cluster) return problem(std::move(cluster).error());
      auto session = client.advertised_node(*cluster, found->node);
      // A node that has just died is named until another one takes over.
      const bool may_move = !session && session.error().exit == ExitCode::kUnreachable;
      if (!session && (!may_move || is_over(kTakeOverTime)))
        return problem(std::move(session).error());
      if (session) {
        GroupCoordinator coordinator{found->node, *session};
        const auto loaded = describe_group(coordinator, group);
        if (loaded || !is_loading(loaded.error()) || is_over(client.timeout())) return coordinator;
      }
    } else if (!is_coordinator_changing(found->error) || is_over(client.timeout())) {
      return problem(refused_by_node(found->error, found->message, group, attempt(group)));
    }
    std::this_thread::sleep_for(kAskAgain);
  }
}

Answer<kafka::DescribeGroupsResponse::DescribedGroup> describe_group(
    const GroupCoordinator& coordinator, const std::string& group) {
  auto response = coordinator.session->ask<kafka::DescribeGroupsResponse>([&](std::int16_t) {
    kafka::DescribeGroupsRequest request;
    request.groups = {group};
    return request;
  });
  if (!response) return problem(std::move(response).error());
  auto& described = response->groups.at(0);
  if (described.error_code != KafkaError::kNone) {
    return problem(refused_by_node(described.error_code, described.error_message.value_or(""),
                                   group, attempt(group)));
  }
  return std::move(described);
}

Answer<GroupOffsets> committed_offsets(Client& client, const GroupCoordinator& coordinator,
                                       const std::string& group) {
  auto response = coordinator.session->ask<kafka::OffsetFetchResponse>([&](std::int16_t version) {
    kafka::OffsetFetchRequest request;
    if (version >= kFirstWithManyGroups) {
      auto& one = request.groups.emplace_back();
      one.group_id = group;
      one.topics.reset();
    } else {
      request.group_id = group;
      request.topics.reset();
    }
    return request;
  });
  if (!response) return problem(std::move(response).error());
  GroupOffsets offsets;
  KafkaError error = response->error_code;
  const auto add = [&](const auto& topics) {
    for (const auto& topic : topics) {
      for (const auto& partition : topic.partitions)
        offsets[{topic.name, partition.partition_index}] = partition.committed_offset;
    }
  };
  add(response->topics);
  for (auto& one : response->groups) {
    error = one.error_code;
    if (auto named = name_topics(client, one.topics); !named) return problem(named.error());
    add(one.topics);
  }
  if (error != KafkaError::kNone) return problem(refused_by_node(error, "", group, attempt(group)));
  return offsets;
}

Answer<GroupOffsets> offsets_at(Client& client, const std::vector<GroupPartition>& partitions,
                                const OffsetSpec& at) {
  std::vector<std::string> names;
  for (const auto& [topic, partition] : partitions) {
    if (names.empty() || names.back() != topic) names.push_back(topic);
  }
  GroupOffsets offsets;
  if (names.empty()) return offsets;
  auto metadata = client.metadata_of(names);
  if (!metadata) return problem(std::move(metadata).error());
  std::map<NodeId, kafka::ListOffsetsRequest> requests;
  for (const auto& topic : metadata->topics) {
    for (const auto& partition : topic.partitions) {
      const GroupPartition id{topic.name.value_or(""), partition.partition_index};
      const bool is_wanted =
          std::find(partitions.begin(), partitions.end(), id) != partitions.end();
      if (!is_wanted || partition.leader_id == kNoNode) continue;
      requests[partition.leader_id].replica_id = kNoNode;
      auto& asked = requests[partition.leader_id].topics;
      if (asked.empty() || asked.back().name != id.first) asked.emplace_back().name = id.first;
      auto& one = asked.back().partitions.emplace_back();
      one.partition_index = id.second;
      one.timestamp = TimestampMs(timestamp_of(at));
    }
  }
  for (auto& [leader, request] : requests) {
    auto session = client.advertised_node(*metadata, leader);
    if (!session) return problem(std::move(session).error());
    auto response =
        (*session)->ask<kafka::ListOffsetsResponse>([&](std::int16_t) { return request; });
    if (!response) return problem(std::move(response).error());
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code == KafkaError::kNone)
          offsets[{topic.name, partition.partition_index}] = partition.offset;
      }
    }
  }
  return offsets;
}

Answer<GroupTimes> times_at(Client& client, const GroupOffsets& offsets) {
  GroupTimes times;
  std::vector<std::string> names;
  for (const auto& [partition, offset] : offsets) {
    if (names.empty() || names.back() != partition.first) names.push_back(partition.first);
  }
  if (names.empty()) return times;
  auto metadata = client.metadata_of(names);
  if (!metadata) return problem(std::move(metadata).error());
  for (const auto& topic : metadata->topics) {
    for (const auto& partition : topic.partitions) {
      const GroupPartition id{topic.name.value_or(""), partition.partition_index};
      const auto offset = offsets.find(id);
      if (offset == offsets.end() || partition.leader_id == kNoNode) continue;
      auto session = client.advertised_node(*metadata, partition.leader_id);
      if (!session) return problem(std::move(session).error());
      auto response = (*session)->ask<kafka::FetchResponse>(
          [&](std::int16_t) { return one_batch(id, topic.topic_id, offset->second); });
      if (!response) return problem(std::move(response).error());
      if (response->responses.empty() || response->responses[0].partitions.empty()) continue;
      if (const auto time = time_in(response->responses[0].partitions[0].records, offset->second))
        times[id] = *time;
    }
  }
  return times;
}

std::vector<GroupPartition> assigned_partitions(const SharedBytes& assignment) {
  std::vector<GroupPartition> partitions;
  const auto decoded = kafka::decode_assignment(assignment);
  if (!decoded) return partitions;
  for (const auto& [topic, indexes] : decoded->topics) {
    for (const PartitionIndex index : indexes) partitions.emplace_back(topic, index);
  }
  return partitions;
}

}  // namespace millrace::cli
