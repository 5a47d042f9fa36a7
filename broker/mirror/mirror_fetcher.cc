#include "broker/mirror/mirror_fetcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "proto/kafka/messages/list_offsets.h"
#include "proto/kafka/messages/offset_for_leader_epoch.h"

namespace millrace::broker {

namespace {

using Need = PartitionCopy::Need;

/// From the first version that can return batches compressed with zstd. The later versions name
/// topics by their ids.
constexpr ApiVersionRange kSourceFetchByNameVersions{10, 12};
constexpr ApiVersionRange kSourceFetchVersions{10, 16};
/// From the first versions that carry the current leader epoch.
constexpr ApiVersionRange kSourceListOffsetsVersions{4, 7};
constexpr ApiVersionRange kSourceEpochEndVersions{2, 4};
constexpr TimestampMs kEarliestOffsetTimestamp{-2};
/// A rate limit is kept over about this time.
constexpr std::chrono::milliseconds kRateWindow{250};

/// Returns the last element of `topics`, after adding one unless that has this name.
template <class Topics, class Name>
auto& last_topic_named(Topics& topics, Name name_field, const std::string& name) {
  if (topics.empty() || topics.back().*name_field != name) topics.emplace_back().*name_field = name;
  return topics.back();
}

std::size_t record_bytes_in(const kafka::FetchResponse& response) {
  std::size_t bytes = 0;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions)
      bytes += partition.records ? partition.records->size() : 0;
  }
  return bytes;
}

}  // namespace

void MirrorFetcher::on_metadata(const controller::Mirror& mirror,
                                const std::vector<const controller::Topic*>& topics) {
  const ShardContext& shard = context_.shard;
  std::set<TopicPartitionId> led;
  std::size_t copied_on_node = 0;
  std::size_t copied_on_shard = 0;
  for (const controller::Topic* topic : topics) {
    for (std::size_t i = 0; i < topic->mirrored->partitions.size(); ++i) {
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
      if (topic->partitions[i].leader != shard.config.node_id) continue;
      const bool is_here = shard.owner_of(id) == shard.index;
      copied_on_node += topic->mirrored->follows_source() ? 1 : 0;
      copied_on_shard += topic->mirrored->follows_source() && is_here ? 1 : 0;
      if (!is_here) continue;
      led.insert(id);
      const auto known = entries_.find(id);
      if (known != entries_.end() &&
          known->second.copy.epoch() != topic->partitions[i].leader_epoch)
        entries_.erase(known);
      const auto on_appended = [this](const PartitionCopy::Copied& copied) {
        copied_bytes_ += copied.bytes;
        skipped_offsets_ += static_cast<std::uint64_t>(copied.skipped_offsets);
        if (waits_for_room_) send_requests();
      };
      entries_.try_emplace(id, context_, *topic, id.partition, on_appended)
          .first->second.copy.on_metadata(*topic, mirror.is_paused);
    }
  }
  std::erase_if(entries_, [&](const auto& each) { return !led.contains(each.first); });
  const double rate = static_cast<double>(mirror.spec.max_bytes_per_second) *
                      static_cast<double>(copied_on_shard) /
                      static_cast<double>(std::max<std::size_t>(1, copied_on_node));
  if (rate == 0 || rate > 2 * bytes_per_second_) next_fetch_ = {};
  bytes_per_second_ = rate;
}

void MirrorFetcher::on_tick() {
  client_.on_tick();
  std::size_t logged = 0;
  for (auto& [id, entry] : entries_) {
    entry.copy.on_tick();
    auto problem = entry.copy.take_lasting_problem();
    if (problem && logged++ < kMirrorProblemsMax)
      context_.shard.output.reports.emplace_back(MirrorProblem{name_, std::move(*problem)});
  }
  std::erase_if(throttled_until_, [&](const auto& each) { return each.second <= context_.now(); });
  send_requests();
}

// --- Joining the requests of partitions ---

void MirrorFetcher::send_requests() {
  Entries without_leader;
  std::map<HostPort, std::map<Need, Entries>> by_leader;
  waits_for_room_ = context_.uncommitted_bytes >=
                    context_.shard.limits.uncommitted_copy_bytes(kUncommittedCopyBytesMax);
  for (auto& [id, entry] : entries_) {
    waits_for_room_ = waits_for_room_ || !entry.copy.has_room();
    const Need need = entry.copy.need();
    if (need == Need::kMetadata) {
      without_leader.emplace_back(id, &entry);
    } else if (const auto& route = entry.copy.route(); route && need != Need::kNothing) {
      by_leader[route->broker][need].emplace_back(id, &entry);
    }
  }
  if (!without_leader.empty() && client_.bootstrap().is_idle()) request_metadata(without_leader);
  for (auto& [broker, needs] : by_leader) {
    if (client_.is_idle(broker)) send_to_leader(broker, needs);
  }
}

void MirrorFetcher::send_to_leader(const HostPort& broker, std::map<Need, Entries>& needs) {
  if (needs.contains(Need::kLogStart)) return request_log_starts(broker, needs[Need::kLogStart]);
  if (needs.contains(Need::kLogEnd)) return request_log_ends(broker, needs[Need::kLogEnd]);
  if (!may_fetch_from(broker)) return;
  remove_partitions_without_space(needs[Need::kFetch]);
  if (!needs[Need::kFetch].empty()) fetch(broker, std::move(needs[Need::kFetch]));
}

/// The last free space of each disk is left to the cluster's own topics.
void MirrorFetcher::remove_partitions_without_space(Entries& entries) const {
  const ShardConfig& config = context_.shard.config;
  std::vector<NodeId> nodes;
  if (const auto space = config.disk_space ? config.disk_space() : std::nullopt;
      space && space->is_low())
    nodes.push_back(config.node_id);
  for (const NodeLink& link : config.links ? config.links() : std::vector<NodeLink>()) {
    if (link.is_space_low) nodes.push_back(link.to);
  }
  if (nodes.empty()) return;
  std::erase_if(entries, [&](const auto& each) {
    const auto node =
        std::ranges::find_first_of(nodes, context_.image().partition(each.first)->replicas);
    if (node == nodes.end() || !each.second->copy.needs_space()) return false;
    each.second->copy.wait_for_space(
        fmt::format("the disk of node {} is nearly full, and the rest is left to this cluster's "
                    "own topics; enlarge it, or free space there",
                    node->value()));
    return true;
  });
}

bool MirrorFetcher::may_fetch_from(const HostPort& broker) const {
  return context_.uncommitted_bytes <
             context_.shard.limits.uncommitted_copy_bytes(kUncommittedCopyBytesMax) &&
         context_.now() >= next_fetch_ && !throttled_until_.contains(broker);
}

MirrorFetcher::Batch MirrorFetcher::begin_requests(const Entries& entries,
                                                   std::chrono::milliseconds wait) {
  Batch batch;
  for (const auto& [id, entry] : entries)
    batch[{entry->copy.topic(), id.partition}] = {id, entry->copy.begin_request(wait)};
  return batch;
}

MirrorFetcher::Entry* MirrorFetcher::take(Batch& batch, const std::string& topic,
                                          PartitionIndex index) {
  const auto requested = batch.extract({topic, index});
  if (requested.empty()) return nullptr;
  const auto entry = entries_.find(requested.mapped().id);
  const bool counts =
      entry != entries_.end() && entry->second.copy.end_request(requested.mapped().ticket);
  return counts ? &entry->second : nullptr;
}

void MirrorFetcher::finish(Batch& batch, const std::string& problem) {
  for (const auto& [name, requested] : batch) {
    const auto entry = entries_.find(requested.id);
    if (entry == entries_.end() || !entry->second.copy.end_request(requested.ticket)) continue;
    if (!problem.empty()) entry->second.copy.on_error(problem);
  }
  send_requests();
}

template <class Response, class Handle>
std::function<void(Result<Response>)> MirrorFetcher::for_batch(Batch batch, Handle handle) {
  return [this, batch = std::move(batch),
          handle = std::move(handle)](const Result<Response>& response) mutable {
    if (!response) return finish(batch, response.error().message);
    handle(*response, batch);
    finish(batch, "the source has left the partition out of its response");
  };
}

// --- The requests ---

void MirrorFetcher::request_metadata(const Entries& entries) {
  std::vector<std::string> topics;
  for (const auto& [id, entry] : entries) {
    if (topics.empty() || topics.back() != entry->copy.topic())
      topics.push_back(entry->copy.topic());
  }
  const auto handle = [this](const kafka::MetadataResponse& response, Batch& batch) {
    for (const auto& topic : response.topics) {
      const std::string name = topic.name.value_or("");
      for (auto next = batch.lower_bound({name, PartitionIndex(0)});
           next != batch.end() && next->first.first == name;) {
        if (Entry* const entry = take(batch, name, (next++)->first.second))
          entry->copy.on_source_metadata(topic, client_.brokers());
      }
    }
  };
  client_.request_metadata(std::move(topics),
                           for_batch<kafka::MetadataResponse>(begin_requests(entries), handle));
}

void MirrorFetcher::request_log_starts(const HostPort& broker, const Entries& entries) {
  kafka::ListOffsetsRequest request;
  request.replica_id = kNoNode;
  for (const auto& [id, entry] : entries) {
    auto& topic = last_topic_named(
        request.topics, &kafka::ListOffsetsRequest::ListOffsetsTopic::name, entry->copy.topic());
    topic.partitions.push_back(
        {id.partition, entry->copy.source_epoch(), kEarliestOffsetTimestamp});
  }
  const auto handle = [this](const kafka::ListOffsetsResponse& response, Batch& batch) {
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        Entry* const entry = take(batch, topic.name, partition.partition_index);
        if (entry == nullptr) continue;
        if (partition.error_code == kafka::KafkaError::kNone) {
          entry->copy.on_log_start(partition.offset);
        } else {
          entry->copy.on_source_error(partition.error_code);
        }
      }
    }
  };
  client_.connection_to(broker).send<kafka::ListOffsetsResponse>(
      kSourceListOffsetsVersions, [request](std::int16_t) { return request; },
      for_batch<kafka::ListOffsetsResponse>(begin_requests(entries), handle));
}

/// The end of the current leader epoch is the log end offset. ListOffsets would return only the
/// high watermark, below records that the source may have acknowledged with acks=1.
void MirrorFetcher::request_log_ends(const HostPort& broker, const Entries& entries) {
  kafka::OffsetForLeaderEpochRequest request;
  request.replica_id = kNoNode;
  for (const auto& [id, entry] : entries) {
    auto& topic = last_topic_named(request.topics,
                                   &kafka::OffsetForLeaderEpochRequest::OffsetForLeaderTopic::topic,
                                   entry->copy.topic());
    const LeaderEpoch epoch = entry->copy.source_epoch();
    topic.partitions.push_back({id.partition, epoch, epoch});
  }
  const auto handle = [this](const kafka::OffsetForLeaderEpochResponse& response, Batch& batch) {
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        Entry* const entry = take(batch, topic.topic, partition.partition);
        if (entry == nullptr) continue;
        if (partition.error_code != kafka::KafkaError::kNone) {
          entry->copy.on_source_error(partition.error_code);
        } else if (partition.end_offset < Offset(0)) {
          entry->copy.on_error("the source does not know the end of its current leader epoch");
        } else {
          entry->copy.on_log_end(partition.end_offset);
        }
      }
    }
  };
  client_.connection_to(broker).send<kafka::OffsetForLeaderEpochResponse>(
      kSourceEpochEndVersions, [request](std::int16_t) { return request; },
      for_batch<kafka::OffsetForLeaderEpochResponse>(begin_requests(entries), handle));
}

void MirrorFetcher::fetch(const HostPort& broker, Entries entries) {
  const auto is_starved = [](const auto& each) { return each.second->copy.is_starved(); };
  const bool omits_others = std::ranges::any_of(entries, is_starved) &&
                            std::erase_if(entries, std::not_fn(is_starved)) > 0;
  std::chrono::milliseconds wait = kSourceFetchWait;
  for (const auto& [id, entry] : entries) {
    if (!omits_others) wait = std::max(wait, entry->copy.fetch_wait());
  }
  std::ranges::sort(entries, {},
                    [](const auto& each) { return std::pair(each.second->served_in, each.first); });
  kafka::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(wait.count());
  request.min_bytes = 1;
  request.max_bytes = kSourceFetchBytesMax;
  if (bytes_per_second_ > 0) {
    request.max_bytes = static_cast<std::int32_t>(
        std::clamp<double>(bytes_per_second_ * std::chrono::duration<double>(kRateWindow).count(),
                           kSourceFetchBytesMin, kSourceFetchBytesMax));
  }
  std::map<TopicId, std::string> names;
  for (const auto& [id, entry] : entries) {
    const PartitionCopy& copy = entry->copy;
    auto& topic =
        last_topic_named(request.topics, &kafka::FetchRequest::FetchTopic::topic, copy.topic());
    topic.topic_id = copy.source_topic_id();
    names[topic.topic_id] = copy.topic();
    auto& partition = topic.partitions.emplace_back();
    partition.partition = id.partition;
    partition.current_leader_epoch = copy.source_epoch();
    partition.fetch_offset = copy.fetch_offset();
    partition.partition_max_bytes = request.max_bytes;
  }
  const bool has_ids = !names.contains(TopicId());
  client_.connection_to(broker).send<kafka::FetchResponse>(
      has_ids ? kSourceFetchVersions : kSourceFetchByNameVersions,
      [request = std::move(request)](std::int16_t) { return request; },
      for_batch<kafka::FetchResponse>(begin_requests(entries, wait),
                                      [this, broker, names = std::move(names)](
                                          const kafka::FetchResponse& response, Batch& batch) {
                                        on_fetched(broker, response, names, batch);
                                      }));
}

void MirrorFetcher::on_fetched(const HostPort& broker, const kafka::FetchResponse& response,
                               const std::map<TopicId, std::string>& names, Batch& batch) {
  ++fetch_count_;
  const std::size_t received_bytes = record_bytes_in(response);
  std::size_t bytes_before = 0;
  bool has_appended = false;
  for (const auto& topic : response.responses) {
    const auto named = names.find(topic.topic_id);
    const std::string& name =
        topic.topic.empty() && named != names.end() ? named->second : topic.topic;
    for (const auto& partition : topic.partitions) {
      const bool is_first = bytes_before == 0;
      bytes_before += partition.records ? partition.records->size() : 0;
      Entry* const entry = take(batch, name, partition.partition_index);
      if (entry == nullptr) continue;
      if (entry->copy.on_fetched(partition, is_first)) {
        entry->served_in = fetch_count_;
        has_appended = true;
      } else if (received_bytes == 0) {
        entry->copy.on_response_without_records();
      }
    }
  }
  // A fetch that has only compared batches is free. A long wait would need another comparison.
  if (bytes_per_second_ > 0 && has_appended) {
    const std::chrono::duration<double> cost(static_cast<double>(received_bytes) /
                                             bytes_per_second_);
    next_fetch_ = std::max(next_fetch_, context_.now() - kRateWindow) +
                  std::chrono::duration_cast<Duration>(cost);
  }
  if (response.throttle_time_ms > 0) {
    throttled_until_[broker] =
        context_.now() + std::min<Duration>(std::chrono::milliseconds(response.throttle_time_ms),
                                            kSourceThrottleTimeMax);
    finish(batch, "");  // a throttled response has no partitions
    batch.clear();
  } else if (response.error_code != kafka::KafkaError::kNone) {
    finish(batch, "the source responds with " + describe_source_error(response.error_code));
    batch.clear();
  }
}

// --- Reports ---

void MirrorFetcher::take_reports(std::vector<controller::MirrorReport>& into) {
  for (auto& [id, entry] : entries_) {
    if (auto report = entry.copy.take_report()) into.push_back(std::move(*report));
  }
}

void MirrorFetcher::add_stats(MirrorStats& stats) const {
  stats.copied_bytes = copied_bytes_;
  stats.skipped_offsets = skipped_offsets_;
  for (const auto& [id, entry] : entries_) stats.partitions.push_back(entry.copy.stats());
}

}  // namespace millrace::broker
