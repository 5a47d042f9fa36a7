#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/mirror/partition_copy.h"
#include "broker/mirror/source_client.h"

namespace millrace::broker {

/// Runs the PartitionCopy of each partition of one mirror that this shard leads. It joins their
/// requests into one for each broker of the source, and keeps the mirror's rate limit. Owned by the
/// MirrorHost.
class MirrorFetcher {
 public:
  MirrorFetcher(MirrorContext& context, const std::string& name, const controller::Mirror& mirror)
      : context_(context), name_(name), client_(context, name, mirror.source_cluster_id) {}

  /// `topics` are all topics of the mirror in the current image.
  void on_metadata(const controller::Mirror& mirror,
                   const std::vector<const controller::Topic*>& topics);
  void on_tick();

  void take_reports(std::vector<controller::MirrorReport>& into);
  void add_stats(MirrorStats& stats) const;

 private:
  /// The partitions of one request in flight, by their name at the source.
  struct Requested {
    TopicPartitionId id;
    std::uint64_t ticket = 0;
  };
  using Batch = std::map<std::pair<std::string, PartitionIndex>, Requested>;
  struct Entry {
    Entry(MirrorContext& context, const controller::Topic& topic, PartitionIndex index,
          std::function<void(const PartitionCopy::Copied&)> on_appended)
        : copy(context, topic, index, std::move(on_appended)) {}

    PartitionCopy copy;
    /// Partitions that were served longest ago come first in a fetch, so that none starves.
    std::uint64_t served_in = 0;
  };
  using Entries = std::vector<std::pair<TopicPartitionId, Entry*>>;

  void send_requests();
  void send_to_leader(const HostPort& broker, std::map<PartitionCopy::Need, Entries>& needs);
  static Batch begin_requests(const Entries& entries,
                              std::chrono::milliseconds wait = kSourceFetchWait);
  /// Removes a partition from the batch, and returns it if its response still counts.
  Entry* take(Batch& batch, const std::string& topic, PartitionIndex index);
  /// Passes an error to the partitions that are left in the batch, and sends what is needed next.
  void finish(Batch& batch, const std::string& problem);
  template <class Response, class Handle>
  std::function<void(Result<Response>)> for_batch(Batch batch, Handle handle);

  void request_metadata(const Entries& entries);
  void request_log_starts(const HostPort& broker, const Entries& entries);
  void request_log_ends(const HostPort& broker, const Entries& entries);
  void remove_partitions_without_space(Entries& entries) const;
  void fetch(const HostPort& broker, Entries entries);
  void on_fetched(const HostPort& broker, const kafka::FetchResponse& response,
                  const std::map<TopicId, std::string>& names, Batch& batch);
  [[nodiscard]] bool may_fetch_from(const HostPort& broker) const;

  MirrorContext& context_;
  const std::string name_;
  std::map<TopicPartitionId, Entry> entries_;
  SourceClient client_;
  /// This shard's part of the node's rate limit, by its number of partitions; 0: no limit.
  double bytes_per_second_ = 0;
  MonotonicTime next_fetch_;
  std::map<HostPort, MonotonicTime> throttled_until_;  // as the source's quotas demand
  bool waits_for_room_ = false;
  std::uint64_t fetch_count_ = 0;
  std::uint64_t copied_bytes_ = 0;
  std::uint64_t skipped_offsets_ = 0;
};

}  // namespace millrace::broker
