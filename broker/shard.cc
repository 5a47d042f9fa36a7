#include "broker/shard.h"

#include <fmt/format.h>

#include <deque>

#include "broker/authorizer.h"
#include "broker/groups/group_host.h"
#include "broker/handlers/desk.h"
#include "broker/metadata_view.h"
#include "broker/partition/partition_host.h"
#include "broker/transactions/late_transaction.h"
#include "broker/transactions/marker_writer.h"
#include "broker/transactions/transaction_host.h"
#include "controller/metadata/codec.h"

namespace millrace::broker {

namespace {

/// Calls `action` with each item, and empties the list.
template <class Item, class Action>
void drain(std::vector<Item>& items, Action action) {
  for (Item& item : items) action(item);
  items.clear();
}

}  // namespace

/// Joins the request side (Desk), the partitions (PartitionHost) and the coordinators of groups and
/// transactions. What one of them tells the other on this shard goes through `mail_`, which is
/// empty whenever a call returns: no call comes back into an object that is still busy, and the
/// order is that of a mailbox without its cost.
class Shard::Impl {
 public:
  Impl(ShardIndex index, ShardConfig config, ShardPorts& ports)
      : index_(index),
        config_(std::move(config)),
        ports_(ports),
        metadata_(config_.node_id, *config_.settings),
        desk_(index, config_, metadata_, output_),
        host_(index, config_.node_id, config_.shard_count, output_, *config_.read_memory,
              std::chrono::milliseconds(config_.settings->get_long("replica.lag.time.max.ms")),
              CompactionLimits::from(*config_.settings)),
        groups_(index, config_.shard_count, GroupConfig::from(*config_.settings),
                config_.authorizer, Random(config_.seed + 1), output_),
        transactions_(
            index, config_.shard_count,
            std::chrono::milliseconds(config_.settings->get_long("transactional.id.expiration.ms")),
            output_),
        markers_(index, groups_, output_) {}

  template <class Action>
  void handle(Now now, Action action) {
    now_ = now;
    desk_.begin(now);
    host_.begin(now);
    groups_.begin(now);
    transactions_.begin(now);
    markers_.begin(now);
    action();
    drain_output();
    while (!mail_.empty()) {
      ShardMessage message = std::move(mail_.front());
      mail_.pop_front();
      std::visit([this](auto& body) { this->on(body); }, message.body);
      drain_output();
    }
  }

  void post(ShardMessage message) { mail_.push_back(std::move(message)); }

  void maybe_end_step_down() {
    if (!steps_down_until_ || now_.mono < *steps_down_until_) return;
    steps_down_until_.reset();
    update_slowness();
  }

  void maybe_return_memory() {
    if (host_.index_cache().take_memory_to_return(now_.mono)) ports_.return_memory();
  }

  Desk& desk() { return desk_; }
  PartitionHost& host() { return host_; }
  GroupHost& groups() { return groups_; }
  TransactionHost& transactions() { return transactions_; }
  void close() { host_.close(); }
  [[nodiscard]] bool awaits_followers() const { return host_.awaits_followers(); }

  const ShardCounters& counters() {
    counters_ = desk_.counters();
    counters_.denials = desk_.audit().denials();
    counters_.pending_produce = host_.waiting_appends();
    counters_.compaction_bytes_read = host_.compaction_work().bytes_read;
    counters_.compaction_bytes_written = host_.compaction_work().bytes_written;
    counters_.index_cache_bytes = host_.index_cache().bytes();
    counters_.scrubbed_bytes = host_.scrubbed_bytes();
    counters_.is_disk_slow = !metadata_.disk().reason.empty();
    counters_.is_disk_hung = !metadata_.disk().hang.empty();
    counters_.groups = groups_.group_count();
    counters_.rebalances = groups_.rebalance_count();
    counters_.transactional_ids_used = transactions_.used_id_ratio();
    counters_.transactional_ids_evicted = transactions_.evicted_ids();
    return counters_;
  }

  std::vector<PartitionStats> partition_stats() const {
    std::vector<PartitionStats> stats;
    for (const auto& [id, partition] : host_.partitions()) {
      PartitionStats& added = stats.emplace_back(partition->stats());
      added.has_late_transaction =
          is_late(added.oldest_transaction, metadata_.settings(), now_.wall);
    }
    std::sort(stats.begin(), stats.end(), [](const auto& a, const auto& b) {
      return std::tie(a.topic, a.id.partition) < std::tie(b.topic, b.id.partition);
    });
    return stats;
  }

  std::string describe() const {
    return fmt::format("shard {}: {}, {}, {}\n{}", index_.value(), desk_.describe(),
                       groups_.describe(), transactions_.describe(), host_.describe());
  }

 private:
  // For the partitions of this shard.
  template <class Ask>
    requires requires(PartitionHost& host, Ask ask) { host.on_ask(std::move(ask)); }
  void on(Ask& ask) {
    host_.on_ask(std::move(ask));
  }
  void on(WriterReport& report) { host_.on_report(report); }
  void on(ColdDone& done) { host_.on_cold_done(std::move(done)); }
  void on(CompactionDone& done) { host_.on_compaction_done(std::move(done)); }
  void on(ReplicaMessages& received) {
    host_.on_replicas(received);
    for (auto& message : received.messages) {
      if (const auto* const transaction = std::get_if<TransactionMessage>(&message))
        on_transaction_message(received.from, *transaction);
      auto* const answer = std::get_if<LagAnswer>(&message);
      // One for an earlier process of this node may name a shard that is not there.
      if (answer == nullptr || answer->session.value() >= config_.shard_count) continue;
      const ShardIndex asker(static_cast<std::uint16_t>(answer->session.value()));
      send(asker, {std::move(*answer)});
    }
  }
  void on(ReplicaStreamChanged& changed) {
    host_.on_stream(changed);
    transactions_.on_stream(changed);
    update_isolation();
  }

  // For requests of this shard's connections.
  template <class Answer>
    requires requires(Running& running, Desk& desk, Answer& answer) { running.on(desk, answer); }
  void on(Answer& answer) {
    const auto offer = [&](auto& owner) {
      if constexpr (requires { owner.on(answer); }) owner.on(answer);
    };
    switch (owner_of_token(answer.token)) {
      case TokenOwner::kGroups:
      case TokenOwner::kGroupArchive:
        return offer(groups_);
      case TokenOwner::kGroupLogs:
        return offer(groups_.logs());
      case TokenOwner::kTransactionLogs:
        return offer(transactions_.logs());
      case TokenOwner::kMarkers:
        return offer(markers_);
      case TokenOwner::kDesk:
        break;
    }
    desk_.on_answer(answer.token, answer);
  }

  // For the groups that this shard coordinates.
  void on(GroupAsk& ask) { groups_.on_ask(ask); }
  void on(ListGroupsAsk& ask) { groups_.on_ask(ask); }
  void on(GroupStoreDone& done) { groups_.on(done); }
  void on(LagAnswer& answer) { groups_.on(answer); }

  // For transactions.
  void on(TransactionAsk& ask) { transactions_.on_ask(std::move(ask)); }
  void on(DescribeTransactionAsk& ask) { transactions_.on_ask(ask); }
  void on(ListTransactionsAsk& ask) { transactions_.on_ask(ask); }
  void on(AbortAsk& ask) { markers_.on_ask(ask); }
  void on_transaction_message(NodeId from, const TransactionMessage& message) {
    if (std::holds_alternative<WriteMarker>(message.body))
      return markers_.on_message(from, message);
    transactions_.on_message(from, message);
  }

  void on(CommandDone& done) {
    if (done.token == kIsrToken) {
      host_.on_isr_done(*done.result);
    } else if (done.token != kDamageToken) {
      desk_.on_command_done(std::move(done));
    }
  }

  void on(PasswordChecked& checked) { desk_.on_password_checked(checked); }
  void on(RecordsChecked& checked) { desk_.on_records_checked(std::move(checked)); }

  // For both.
  void on(OfflineChanged& changed) { metadata_.take_offline(changed); }
  void on(DiskSlowness& changed) {
    steps_down_until_ =
        changed.reason.empty() ? std::nullopt : std::optional(now_.mono + kStepDownTime);
    metadata_.set_disk(std::move(changed));
    update_slowness();
    update_isolation();
  }
  void update_slowness() {
    metadata_.set_stepping_down(steps_down_until_.has_value());
    host_.set_disk_slow(!metadata_.disk().reason.empty(), steps_down_until_.has_value());
  }
  void on(ControllerSilence& changed) {
    is_controller_silent_ = changed.is_silent;
    update_isolation();
  }
  /// Nodes that reach each other and no controller go on: nobody can be elected then. A node
  /// that is demoted for a hung disk cannot store the metadata that names the new leaders.
  void update_isolation() {
    const DiskSlowness& disk = metadata_.disk();
    const bool is_isolated = (is_controller_silent_ && !host_.reaches_other_nodes()) ||
                             (!disk.reason.empty() && !disk.hang.empty());
    if (std::exchange(is_isolated_, is_isolated) == is_isolated) return;
    metadata_.set_isolated(is_isolated);
    host_.set_isolated(is_isolated);
    groups_.logs().set_isolated(is_isolated);
    transactions_.logs().set_isolated(is_isolated);
  }
  void on(MetadataPublished& published) {
    if (metadata_.take(std::move(published.image))) take_settings(metadata_.settings());
    host_.set_knows_scrub_asks(metadata_.image().version_level() >= controller::kDiskFaultsVersion);
    const HostedPartitions hosted =
        metadata_.hosted_by(index_, config_.shard_count, published.made_end, published.opened);
    host_.on_metadata(hosted, std::move(published.opened), metadata_.broker_standings(),
                      [this](const TopicPartitionId& id) { return role_elsewhere(id); });
    groups_.on_metadata(metadata_, config_.node_id);
    transactions_.on_metadata(metadata_.shared_image(), config_.node_id);
    desk_.on_metadata();
  }

  [[nodiscard]] PartitionRole role_elsewhere(const TopicPartitionId& id) const {
    PartitionRole role;
    if (const controller::Partition* const state = metadata_.image().partition(id)) {
      role.leader = state->leader;
      role.leader_epoch = state->leader_epoch;
    }
    return role;
  }

  void take_settings(const Settings& settings) {
    host_.index_cache().set_budget(
        static_cast<std::uint64_t>(settings.get_long("millrace.index.cache.bytes")) /
        config_.shard_count);
    host_.set_limits(
        std::chrono::milliseconds(settings.get_long("log.retention.check.interval.ms")),
        CompactionLimits::from(settings), ScrubLimits::from(settings, config_.shard_count));
  }

  /// The only place where anything leaves the shard.
  void drain_output() {
    desk_.finish_event();
    host_.finish_event();
    drain_work();
    drain_reports();
  }

  void drain_work() {
    drain(output_.writes, [&](auto& op) { ports_.write(std::move(op)); });
    drain(output_.cold_jobs, [&](auto& job) { ports_.run_cold(std::move(job)); });
    drain(output_.compactions, [&](auto& job) { ports_.run_compaction(std::move(job)); });
    drain(output_.group_store_jobs, [&](auto& job) { ports_.run_store(std::move(job)); });
    if (output_.password_check) ports_.check_password(*std::exchange(output_.password_check, {}));
    if (output_.record_check) ports_.check_records(*std::exchange(output_.record_check, {}));
    drain(output_.messages, [&](auto& each) { send(each.first, std::move(each.second)); });
    drain(output_.replica_messages,
          [&](auto& each) { replicate(each.first, std::move(each.second)); });
    drain(output_.commands, [&](auto& each) { ports_.submit(each.first, std::move(each.second)); });
    drain(output_.replies, [&](auto& each) { ports_.reply(each.first, std::move(each.second)); });
    drain(output_.let_go, [&](const auto& id) { ports_.let_go(id); });
  }

  void drain_reports() {
    drain(output_.failed_compactions, [&](const auto& each) { ports_.on_failed_compaction(each); });
    drain(output_.unreadable, [&](const auto& each) { ports_.on_unreadable(each.why); });
    drain(output_.damaged, [&](const auto& each) { ports_.on_damaged_replica(each); });
    drain(output_.refused, [&](const auto& why) { ports_.on_refused_replica(why); });
    drain(output_.rebalances, [&](const auto& each) { ports_.on_rebalance(each); });
    drain(output_.warnings, [&](const auto& each) { ports_.on_warning(each); });
    drain(output_.logins, [&](const auto& each) { ports_.on_login(each); });
    drain(output_.audit, [&](const auto& each) { ports_.on_audit(each); });
    desk_.counters().isr_shrinks += std::exchange(output_.isr_shrinks, 0);
    desk_.counters().isr_expands += std::exchange(output_.isr_expands, 0);
    desk_.counters().damage_found += std::exchange(output_.damage_found, 0);
  }

  /// A coordinator may be on the node that leads the partition.
  void replicate(NodeId to, ReplicaMessage&& message) {
    if (to != config_.node_id) return ports_.replicate(to, std::move(message));
    const auto id = std::visit([](const auto& each) { return each.id; }, message);
    send(shard_of(id, config_.shard_count), {ReplicaMessages{to, {std::move(message)}}});
  }

  void send(ShardIndex to, ShardMessage message) {
    if (to == index_) {
      mail_.push_back(std::move(message));
    } else {
      ports_.send(to, std::move(message));
    }
  }

  const ShardIndex index_;
  const ShardConfig config_;
  ShardPorts& ports_;
  Now now_;
  ShardOutput output_;
  MetadataView metadata_;
  Desk desk_;
  PartitionHost host_;
  GroupHost groups_;
  TransactionHost transactions_;
  MarkerWriter markers_;
  std::deque<ShardMessage> mail_;
  bool is_controller_silent_ = false;
  bool is_isolated_ = false;
  std::optional<MonotonicTime> steps_down_until_;
  ShardCounters counters_;
};

Shard::Shard(ShardIndex index, ShardConfig config, ShardPorts& ports)
    : impl_(std::make_unique<Impl>(index, std::move(config), ports)) {}
Shard::~Shard() = default;

void Shard::on_request(Now now, RequestId id, const RequestContext& context, SharedBytes frame) {
  impl_->handle(now, [&] { impl_->desk().on_request(id, context, std::move(frame)); });
}

void Shard::on_connection_closed(Now now, ConnectionId connection) {
  impl_->handle(now, [&] { impl_->desk().on_connection_closed(connection); });
}

void Shard::on_message(Now now, ShardMessage message) {
  impl_->handle(now, [&] { impl_->post(std::move(message)); });
}

void Shard::on_tick(Now now) {
  impl_->handle(now, [&] {
    impl_->maybe_end_step_down();
    impl_->host().on_tick();
    impl_->maybe_return_memory();
    impl_->groups().on_tick();
    impl_->transactions().on_tick();
    impl_->desk().on_tick();
  });
}

std::optional<MonotonicTime> Shard::next_deadline() const {
  return impl_->desk().next_deadline();
}

void Shard::close(Now now) {
  impl_->handle(now, [&] { impl_->close(); });
}

bool Shard::awaits_followers() const {
  return impl_->awaits_followers();
}

const ShardCounters& Shard::counters() const {
  return impl_->counters();
}

std::vector<PartitionStats> Shard::partition_stats() const {
  return impl_->partition_stats();
}

std::vector<GroupStats> Shard::group_stats() const {
  return impl_->groups().stats();
}

std::string Shard::describe() const {
  return impl_->describe();
}

}  // namespace millrace::broker
