#include "broker/partition/partition_host.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::broker {

namespace {

const Error kNotHere{ErrorCode::kNotLeaderOrFollower, "the partition is not on this node"};

}  // namespace

Partition* PartitionHost::find(const TopicPartitionId& id) {
  const auto found = partitions_.find(id);
  return found == partitions_.end() ? nullptr : found->second.get();
}

FetchJob::Find PartitionHost::finder() {
  return [this](const TopicPartitionId& id) { return find(id); };
}

void PartitionHost::tell(const std::vector<ReplyAddress>& askers) {
  for (const ReplyAddress& reply_to : askers)
    outbox_.send(reply_to.shard, WatchFired{reply_to.token});
}

/// After anything that happened to a partition: passes on what it wants done.
void PartitionHost::publish_changes(Partition& partition) {
  if (partition.take_leader_change()) tell(watches_.on_change(partition.id()));
  if (partition.take_transaction_end()) tell(watches_.on_change(partition.id()));
  for (auto& op : partition.take_ops()) outbox_.writes.push_back(std::move(op));
  if (const std::uint64_t growth = partition.take_growth(); growth > 0) {
    tell(watches_.on_growth(partition.id(), growth));
  }
  std::uint64_t& unwritten = unwritten_[partition.id()];
  unwritten_bytes_ += partition.unwritten_bytes() - unwritten;
  unwritten = partition.unwritten_bytes();
  if (unwritten == 0) unwritten_.erase(partition.id());
  if (partition.has_waiters()) {
    with_waiters_.insert(partition.id());
  } else {
    with_waiters_.erase(partition.id());
  }
  replication_.after(partition, outbox_);
  compaction_.after(partition, outbox_);
  publish_damage(partition);
}

void PartitionHost::publish_damage(Partition& partition) {
  outbox_.damage_found += partition.take_new_damage() ? 1 : 0;
  if (auto damaged = partition.take_damaged(now_.mono)) outbox_.damaged.push_back(*damaged);
}

template <class Work>
void PartitionHost::start_cold(Work work, ColdWaiter waiter) {
  const std::uint64_t token = next_token_++;
  cold_waiters_.emplace(token, std::move(waiter));
  cold_reads_.start({token, std::move(work)}, outbox_);
}

void PartitionHost::finish_event() {
  std::erase_if(outbox_.unreadable, [this](const Unreadable& each) {
    Partition* const partition = find(each.id);
    if (partition == nullptr) return false;
    partition->on_unreadable(each.from, each.why);
    publish_damage(*partition);
    return partition->can_be_relieved();  // the operator is told of that instead
  });
  for (auto& cold : replication_.take_cold()) {
    auto plan = cold.plan;
    start_cold(std::move(plan), std::move(cold));
  }
  for (auto& cut : std::exchange(outbox_.cuts, {}))
    start_cold(std::move(cut.plan), Cutting{cut.id});
  if (!outbox_.damaged.empty()) report_damaged();
}

void PartitionHost::report_damaged() {
  const BrokerStates& brokers = replication_.around().brokers;
  const auto self = brokers.find(node_);
  if (self == brokers.end() || self->second.is_fenced)
    return outbox_.damaged.clear();  // asked again later
  controller::ReportUnreadable command{node_, self->second.epoch, {}};
  for (const auto& each : outbox_.damaged) {
    command.partitions.push_back(each.id);
    if (each.scrubbed_in != kNoLeaderEpoch) command.scrubbed_in[each.id] = each.scrubbed_in;
  }
  outbox_.commands.emplace_back(kDamageToken, controller::Command{std::move(command)});
}

void PartitionHost::set_isolated(bool is_isolated) {
  replication_.set_isolated(is_isolated);
  if (is_isolated) send_clients_elsewhere();
}

void PartitionHost::send_clients_elsewhere() {
  for (auto& [id, partition] : partitions_) {
    partition->on_replaceable(outbox_);
    publish_changes(*partition);
    tell(watches_.on_change(id));
  }
}

void PartitionHost::set_disk_slow(bool is_slow, bool is_stepping_down) {
  replication_.set_disk_slow(is_slow, is_stepping_down);
  if (is_stepping_down) send_clients_elsewhere();
  for (auto& [id, partition] : partitions_) {
    partition->on_tick(now_, outbox_);  // a follower tells its leader
    publish_changes(*partition);
  }
}

void PartitionHost::on_stream(const ReplicaStreamChanged& changed) {
  std::vector<TopicPartitionId> ids;
  for (const auto& [id, partition] : partitions_) ids.push_back(id);
  replication_.on_stream(changed, ids, now_, outbox_);
}

void PartitionHost::on_metadata(const HostedPartitions& changed, std::vector<OpenedLog> opened,
                                BrokerStates brokers, const RoleElsewhere& role_elsewhere) {
  const auto& [assigned, scope] = changed;
  replication_.set_brokers(std::move(brokers));
  // One that is to come back gets a new directory, for which the old one has to go first.
  std::set<TopicPartitionId> kept;
  for (const HostedPartition& hosted : assigned)
    if (hosted.is_made || !leaving_.contains(hosted.id)) kept.insert(hosted.id);
  remove_unassigned(scope, kept, role_elsewhere);
  for (OpenedLog& log : opened) {
    if (!kept.contains(log.id)) {  // deleted or moved away while its directory was made
      outbox_.let_go.push_back(log.id);
      continue;
    }
    partitions_[log.id] = std::make_unique<Partition>(log.id, std::move(log.topic), node_,
                                                      std::move(log.log), replication_.around());
  }
  for (const HostedPartition& hosted : assigned) {
    if (!kept.contains(hosted.id) || (!hosted.is_made && !partitions_.contains(hosted.id)))
      continue;
    leaving_.erase(hosted.id);
    auto& partition = partitions_[hosted.id];
    if (!partition) {
      partition = std::make_unique<Partition>(hosted.id, hosted.topic, node_, nullptr,
                                              replication_.around());
    }
    partition->on_role(hosted.role, hosted.config, now_, outbox_);
    publish_changes(*partition);
  }
  if (!scope) return publish_offline();
  std::set<TopicPartitionId> offline = offline_;
  offline.insert(kept.begin(), kept.end());
  std::erase_if(offline, [&](const TopicPartitionId& id) {
    return find(id) == nullptr || !find(id)->is_offline();
  });
  publish_offline(std::move(offline));
}

void PartitionHost::remove_unassigned(const std::optional<std::set<TopicPartitionId>>& scope,
                                      const std::set<TopicPartitionId>& kept,
                                      const RoleElsewhere& role_elsewhere) {
  std::set<TopicPartitionId> unassigned = leaving_;
  if (scope) {
    unassigned.insert(scope->begin(), scope->end());
  } else {
    for (const auto& [id, partition] : partitions_) unassigned.insert(id);
  }
  std::erase_if(unassigned,
                [&](const auto& id) { return kept.contains(id) || !partitions_.contains(id); });
  for (const TopicPartitionId& id : unassigned) {
    if (partitions_.at(id)->may_go(role_elsewhere(id), now_, outbox_)) {
      remove(id);
    } else {
      leaving_.insert(id);
    }
  }
}

void PartitionHost::remove(const TopicPartitionId& id) {
  Partition& partition = *partitions_.at(id);
  partition.retire({ErrorCode::kUnknownTopicOrPartition, "the partition was deleted or moved away"},
                   outbox_);
  publish_changes(partition);
  tell(watches_.on_change(id));
  unwritten_bytes_ -= partition.unwritten_bytes();
  unwritten_.erase(id);
  with_waiters_.erase(id);
  leaving_.erase(id);
  replication_.forget(id);
  compaction_.forget(id);
  partitions_.erase(id);
  outbox_.let_go.push_back(id);
}

void PartitionHost::publish_offline() {
  std::set<TopicPartitionId> offline;
  for (const auto& [id, partition] : partitions_) {
    if (partition->is_offline()) offline.insert(id);
  }
  publish_offline(std::move(offline));
}

void PartitionHost::publish_offline(std::set<TopicPartitionId> offline) {
  if (offline == offline_) return;
  offline_ = std::move(offline);
  for (std::size_t shard = 0; shard < shard_count_; ++shard) {
    outbox_.send(ShardIndex(static_cast<std::uint16_t>(shard)), OfflineChanged{self_, offline_});
  }
}

void PartitionHost::on_message(PartitionMessage&& message) {
  std::visit(
      [this]<class Message>(Message& body) {
        if constexpr (!IsResponse<Message>) handle(std::move(body));
      },
      message);
}

void PartitionHost::handle(AppendRequest ask) {
  AppendResponse refusal{ask.reply_to.token, ask.slot, {}, kNoOffset, kNoTimestamp, kNoOffset};
  Partition* const partition = find(ask.id);
  if (partition == nullptr) {
    refusal.error = kNotHere;
  } else if (unwritten_bytes_ > unwritten_bytes_max_) {
    refusal.error = Error{ErrorCode::kLimitReached,
                          fmt::format("{} bytes wait to be written; nothing was stored, try again",
                                      unwritten_bytes_)};
  }
  if (refusal.error) {
    outbox_.send(ask.reply_to.shard, std::move(refusal));
    return;
  }
  partition->append(std::move(ask), now_, outbox_);
  publish_changes(*partition);
}

void PartitionHost::handle(ShardFetchRequest ask) {
  go_on(FetchJob(std::move(ask)));
}

void PartitionHost::go_on(FetchJob job) {
  auto plan = job.run(finder(), read_memory_);
  for (auto& each : job.take_unreadable()) outbox_.unreadable.push_back(std::move(each));
  if (!plan) {
    outbox_.send(job.reply_shard(), job.take_answer());
    return;
  }
  start_cold(std::move(*plan), std::move(job));
}

void PartitionHost::handle(WatchRequest ask) {
  std::vector<TopicPartitionId> parts;
  bool has_changed = false;
  for (const auto& [id, high_watermark] : ask.parts) {
    const Partition* const partition = find(id);
    // One that was not known yet will grow, which tells the asker.
    const bool has_moved = partition != nullptr && high_watermark != kNoOffset &&
                           partition->high_watermark() != high_watermark;
    has_changed = has_changed || partition == nullptr || has_moved;
    parts.push_back(id);
  }
  if (has_changed) {
    tell({ask.reply_to});
  } else {
    watches_.add(ask.reply_to, parts, ask.bytes);
  }
}

void PartitionHost::handle(WatchCancel ask) {
  watches_.cancel(ask.reply_to);
}

void PartitionHost::handle(OffsetLookupRequest ask) {
  Partition* const partition = find(ask.id);
  if (partition == nullptr) {
    outbox_.send(ask.reply_to.shard,
                 OffsetLookupResponse{ask.reply_to.token, ask.slot, kNotHere, {}});
    return;
  }
  auto found = partition->find_offset(ask);
  if (auto* answer = std::get_if<OffsetLookupResponse>(&found)) {
    outbox_.send(ask.reply_to.shard, std::move(*answer));
    return;
  }
  auto& search = std::get<FindByTime>(found);
  auto plans = search.plans;
  start_cold(std::move(search),
             OffsetSearch{std::move(ask), std::move(plans), partition->knows_end()});
}

void PartitionHost::handle(EpochEndRequest ask) {
  const Partition* const partition = find(ask.id);
  outbox_.send(ask.reply_to.shard, partition != nullptr
                                       ? partition->end_of_epoch(ask)
                                       : EpochEndResponse{ask.reply_to.token, ask.slot, kNotHere});
}

void PartitionHost::handle(ProducerStateRequest ask) {
  const Partition* const partition = find(ask.id);
  outbox_.send(ask.reply_to.shard,
               partition != nullptr
                   ? partition->producers(ask)
                   : ProducerStateResponse{ask.reply_to.token, ask.slot, kNotHere, {}});
}

void PartitionHost::handle(AdvanceLogStartRequest ask) {
  Partition* const partition = find(ask.id);
  if (partition == nullptr) {
    outbox_.send(ask.reply_to.shard,
                 AdvanceLogStartResponse{ask.reply_to.token, ask.slot, kNotHere, kNoOffset});
    return;
  }
  partition->delete_records(ask, outbox_);
  publish_changes(*partition);
}

void PartitionHost::handle(ReplicaInfoRequest ask) {
  const Partition* const partition = find(ask.id);
  ReplicaInfoResponse answer{ask.reply_to.token, ask.slot, {}, 0, {}};
  if (partition == nullptr || partition->log() == nullptr) {
    answer.error = kNotHere;
  } else if (const auto& fenced = partition->fenced()) {
    answer.error = Error{ErrorCode::kStorageError, fenced->message};
  } else {
    answer.bytes = partition->bytes();
    answer.compaction = partition->compaction_stats();
    answer.oldest_transaction = partition->oldest_transaction();
    answer.scrub = partition->scrub_stats();
  }
  outbox_.send(ask.reply_to.shard, std::move(answer));
}

void PartitionHost::handle(const WriterReport& report) {
  for (const storage::WriterEvent& event : report.events) {
    if (const auto* fenced = std::get_if<storage::DirectoryFenced>(&event)) {
      fence(*fenced);
      continue;
    }
    std::visit(
        [this]<class Event>(const Event& one) {
          if constexpr (!std::is_same_v<Event, storage::DirectoryFenced>) {
            Partition* const partition = find(one.log.id);
            if (partition == nullptr || partition->log() == nullptr) return;  // deleted meanwhile
            partition->on_event(one, now_, outbox_);
            publish_changes(*partition);
          }
        },
        event);
  }
}

void PartitionHost::fence(const storage::DirectoryFenced& event) {
  for (auto& [id, partition] : partitions_) {
    partition->on_event(event, now_, outbox_);
    publish_changes(*partition);
    tell(watches_.on_change(id));
  }
  publish_offline();
}

void PartitionHost::handle(ColdDone done) {
  cold_reads_.finish(outbox_);
  const auto* const read = std::get_if<Result<storage::ReadResult>>(&done.result);
  const std::uint64_t index_bytes =
      read != nullptr && *read && (*read)->loaded ? (*read)->loaded->bytes() : 0;
  resume_cold_waiter(std::move(done));
  if (index_bytes > 0) index_cache_.on_loaded(index_bytes, partitions_);
}

void PartitionHost::resume_cold_waiter(ColdDone done) {
  const auto waiter = cold_waiters_.find(done.job_id);
  CHECK(waiter != cold_waiters_.end());
  auto waiting = std::move(waiter->second);
  cold_waiters_.erase(waiter);
  if (auto* job = std::get_if<FetchJob>(&waiting)) {
    job->on_read(finder(), std::move(std::get<Result<storage::ReadResult>>(done.result)));
    go_on(std::move(*job));
    return;
  }
  if (const auto* cold = std::get_if<ReplicaFeed::ColdFeed>(&waiting)) {
    replication_.on_read(*cold, std::move(std::get<Result<storage::ReadResult>>(done.result)),
                         outbox_);
    return;
  }
  if (const auto* plan = std::get_if<storage::ScrubPlan>(&waiting))
    return on_scrubbed(*plan, std::move(std::get<Result<storage::ScrubStep>>(done.result)));
  if (const auto* cutting = std::get_if<Cutting>(&waiting)) {
    Partition* const partition = find(cutting->id);
    if (partition == nullptr) return;  // deleted meanwhile
    partition->on_cut(std::move(std::get<Result<storage::Cut>>(done.result)), now_, outbox_);
    publish_changes(*partition);
    return;
  }
  finish(std::move(std::get<OffsetSearch>(waiting)),
         std::move(std::get<Result<storage::FoundRecord>>(done.result)));
}

void PartitionHost::maybe_scrub() {
  if (const auto plan = scrubber_.next_step(partitions_, now_, outbox_)) start_cold(*plan, *plan);
}

void PartitionHost::on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step) {
  scrubber_.on_step(step);
  if (Partition* const partition = find(plan.read.id)) {
    partition->on_scrubbed(plan, std::move(step), outbox_);
    publish_changes(*partition);
  }
  maybe_scrub();
}

void PartitionHost::handle(CompactionDone done) {
  Partition* const partition = find(done.job.pass->id());
  compaction_.on_done(std::move(done), partition, now_, outbox_);
  if (partition != nullptr) publish_changes(*partition);
}

void PartitionHost::finish(OffsetSearch search, Result<storage::FoundRecord> found) {
  const Partition* const partition = find(search.ask.id);
  const bool is_outdated =
      partition == nullptr ||
      std::any_of(search.plans.begin(), search.plans.end(),
                  [&](const auto& plan) { return partition->is_outdated(plan); });
  if (is_outdated) {
    handle(std::move(search.ask));
    return;
  }
  OffsetLookupResponse answer{search.ask.reply_to.token, search.ask.slot, {}, {}};
  if (found && found->offset == kNoOffset && !search.was_end_known) {
    answer.error = end_not_known();
  } else if (found) {
    answer.found = *found;
  } else {
    if (says_unreadable(found.error()))
      outbox_.unreadable.push_back({search.ask.id, search.plans.front().from, found.error()});
    answer.error = std::move(found).error();
    if (answer.error->code == ErrorCode::kIo) answer.error->code = ErrorCode::kStorageError;
  }
  outbox_.send(search.ask.reply_to.shard, std::move(answer));
}

void PartitionHost::on_tick() {
  const Now now = now_;
  replication_.on_tick(now, outbox_);
  for (const TopicPartitionId& id : std::vector(leaving_.begin(), leaving_.end()))
    if (!partitions_.at(id)->is_handing_over()) remove(id);
  const std::vector<TopicPartitionId> waiting(with_waiters_.begin(), with_waiters_.end());
  for (const TopicPartitionId& id : waiting) {
    Partition& partition = *find(id);
    partition.expire_waiters(now.mono, outbox_);
    publish_changes(partition);
  }
  if (now.mono >= next_space_retry_) {
    next_space_retry_ = now.mono + kNoSpaceRetry;
    static_assert(kNoSpaceRetry == std::chrono::seconds(1));
    index_cache_.on_second(partitions_);
    for (auto& [id, partition] : partitions_) {
      partition->retry_after_no_space();
      partition->measure_write_rate(now.mono);
      partition->maybe_ask_for_scrub(now.mono, outbox_);
      publish_changes(*partition);
    }
  }
  if (now.mono >= next_retention_) {
    next_retention_ = now.mono + retention_interval_;
    for (auto& [id, partition] : partitions_) {
      partition->maintain(now);
      publish_changes(*partition);
    }
  }
  compaction_.on_tick(partitions_, now, outbox_);
  maybe_scrub();
}

void PartitionHost::close() {
  for (auto& [id, partition] : partitions_) {
    partition->close();
    publish_changes(*partition);
    partition->fail_waiters({ErrorCode::kNotLeaderOrFollower, "the node stops"}, outbox_);
    publish_changes(*partition);
  }
}

bool PartitionHost::awaits_followers() const {
  return std::any_of(partitions_.begin(), partitions_.end(),
                     [](const auto& each) { return each.second->awaits_followers(); });
}

std::size_t PartitionHost::waiting_appends() const {
  std::size_t waiting = 0;
  for (const auto& id : with_waiters_) waiting += partitions_.at(id)->waiter_count();
  return waiting;
}

std::string PartitionHost::describe() const {
  std::string text = fmt::format("{} partitions, {} bytes unwritten, {} watches, {}+{} disk reads",
                                 partitions_.size(), unwritten_bytes_, watches_.size(),
                                 cold_reads_.running(), cold_reads_.waiting());
  for (const auto& [id, partition] : partitions_) text += "\n" + partition->describe();
  return text;
}

}  // namespace millrace::broker
