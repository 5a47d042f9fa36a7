#include "cli/commands/share_member.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <set>
#include <thread>
#include <tuple>

#include "base/random.h"
#include "cli/commands/coordinator_lookup.h"
#include "cli/commands/share_session.h"
#include "cli/commands/share_view.h"
#include "proto/kafka/messages/share_group_heartbeat.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using SteadyTime = std::chrono::steady_clock::time_point;

constexpr long long kShareRecordsPerFetch = 500;
constexpr std::chrono::milliseconds kShareRetryPause{100};
/// How often an idle member asks whether the group has finished all records.
constexpr std::chrono::milliseconds kEndCheckInterval{300};

/// Fetches from one node at a time, and only when all earlier records have been written. Records
/// whose acceptance fails are delivered again.
class ShareGroupReader final : public RecordSource {
 public:
  ShareGroupReader(Client& client, ShareMemberOptions options)
      : client_(client), options_(std::move(options)) {
    std::random_device device;
    Random random((std::uint64_t{device()} << 32) | device());
    id_ = Uuid::random(random).to_string();
  }

  Answer<Event> next(Record& record, int wait_ms) override {
    if (records_.empty() && is_all_written_) {
      if (const auto accepted = accept(); !accepted) options_.on_not_accepted(accepted.error());
      CLI_TRY(maybe_heartbeat());
      CLI_TRY(fetch(wait_ms));
      if (records_.empty() && is_at_end()) return Event::kAllAtEnd;
    }
    if (records_.empty()) return Event::kNothing;
    record = std::move(records_.front());
    records_.pop_front();
    is_all_written_ = false;
    --options_.records_max;
    return Event::kRecord;
  }

  void on_written() override { is_all_written_ = records_.empty(); }

  Answer<void> finish() override {
    Answer<void> outcome = is_all_written_ ? accept() : Answer<void>();
    for (auto& [node, session] : sessions_) session.close();
    epoch_ = -1;
    next_heartbeat_ = {};
    std::ignore = maybe_heartbeat();  // otherwise the member's session expires
    return outcome;
  }

  Answer<void> maybe_heartbeat() {
    const SteadyTime now = std::chrono::steady_clock::now();
    if (now < next_heartbeat_) return {};
    if (!coordinator_) {
      CLI_LET(found, coordinator_of(client_, options_.group));
      coordinator_ = found.session;
    }
    kafka::ShareGroupHeartbeatRequest request{
        options_.group, id_, epoch_, std::nullopt, {{options_.topic}}};
    const auto response = coordinator_->ask<kafka::ShareGroupHeartbeatResponse>(
        [&](std::int16_t) { return request; });
    if (!response && coordinator_->is_usable()) return problem(response.error());
    if (!response || is_coordinator_changing(response->error_code)) {
      coordinator_.reset();
      next_heartbeat_ = now + kShareRetryPause;
      return {};
    }
    epoch_ = response->member_epoch;
    if (response->error_code == KafkaError::kUnknownMemberId) return {};  // epoch 0 joins again
    if (response->error_code != KafkaError::kNone) {
      return problem(refused_by_node(response->error_code, response->error_message.value_or(""),
                                     options_.group,
                                     "cannot join the share group " + options_.group));
    }
    next_heartbeat_ = now + std::chrono::milliseconds(response->heartbeat_interval_ms);
    if (response->assignment) {
      assigned_.clear();
      for (const auto& topic : response->assignment->topic_partitions)
        assigned_.insert(topic.partitions.begin(), topic.partitions.end());
      by_leader_.clear();
    }
    return {};
  }

 private:
  Answer<void> accept() {
    const auto session = sessions_.find(last_node_);
    return session == sessions_.end() ? Answer<void>() : session->second.accept();
  }

  Answer<void> find_leaders() {
    CLI_LET(metadata, client_.metadata_of({options_.topic}));
    cluster_ = std::move(metadata);
    const auto& topic = cluster_.topics.at(0);
    if (topic.error_code == KafkaError::kUnknownTopicOrPartition)
      return problem(refused_by_node(topic.error_code, "", options_.topic,
                                     "cannot read topic " + options_.topic));
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id != kNoNode && assigned_.contains(partition.partition_index))
        by_leader_[partition.leader_id].push_back(partition.partition_index);
    }
    return {};
  }

  Answer<void> fetch(int wait_ms) {
    if (by_leader_.empty()) CLI_TRY(find_leaders());
    const auto records_max =
        static_cast<std::int32_t>(std::min(kShareRecordsPerFetch, options_.records_max));
    for (std::size_t turn = 0; turn < by_leader_.size() && records_.empty(); ++turn) {
      auto leader = by_leader_.upper_bound(last_node_);
      if (leader == by_leader_.end()) leader = by_leader_.begin();
      last_node_ = leader->first;
      CLI_LET(is_usable, fetch_from(last_node_, leader->second, records_max,
                                    wait_ms / static_cast<int>(by_leader_.size())));
      if (is_usable) continue;
      sessions_.erase(last_node_);
      by_leader_.clear();
    }
    if (by_leader_.empty()) std::this_thread::sleep_for(kShareRetryPause);
    return {};
  }

  Answer<bool> fetch_from(NodeId node, const std::vector<PartitionIndex>& partitions,
                          std::int32_t records_max, int wait_ms) {
    if (!sessions_.contains(node)) {
      auto connection = client_.advertised_node(cluster_, node);
      if (!connection) return false;
      sessions_.emplace(node, ShareSession(*connection, {options_.group, id_, options_.topic,
                                                         cluster_.topics[0].topic_id}));
    }
    return sessions_.at(node).fetch(partitions, records_max, wait_ms, records_);
  }

  /// Whether no partition of the member has a record left that nobody holds.
  bool is_at_end() {
    const SteadyTime now = std::chrono::steady_clock::now();
    if (!options_.exits_at_end || !coordinator_ || epoch_ <= 0 || now < next_end_check_)
      return false;
    next_end_check_ = now + kEndCheckInterval;
    const auto progress = share_progress(*coordinator_, options_.group);
    return progress && std::ranges::all_of(assigned_, [&](PartitionIndex index) {
             const auto found = progress->find({options_.topic, index});
             return found != progress->end() && found->second.lag >= 0 &&
                    found->second.lag <= std::max<std::int64_t>(0, found->second.in_flight);
           });
  }

  Client& client_;
  ShareMemberOptions options_;
  std::string id_;
  std::int32_t epoch_ = 0;
  SessionPtr coordinator_;
  SteadyTime next_heartbeat_;
  SteadyTime next_end_check_;
  std::set<PartitionIndex> assigned_;
  kafka::MetadataResponse cluster_;
  std::map<NodeId, std::vector<PartitionIndex>> by_leader_;  // empty: the leaders have to be found
  std::map<NodeId, ShareSession> sessions_;
  NodeId last_node_ = kNoNode;
  std::deque<Record> records_;
  bool is_all_written_ = true;
};

}  // namespace

Answer<std::unique_ptr<RecordSource>> join_share_group(Client& client, ShareMemberOptions options) {
  auto reader = std::make_unique<ShareGroupReader>(client, std::move(options));
  CLI_TRY(reader->maybe_heartbeat());
  return reader;
}

}  // namespace millrace::cli
