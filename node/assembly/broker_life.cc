#include "node/assembly/broker_life.h"

#include <future>
#include <thread>

#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "node/log/log.h"
#include "node/loops/threads.h"

namespace millrace::node {
namespace {

/// Between two attempts to do what the cluster could not do now.
constexpr auto kRetryPause = std::chrono::milliseconds(200);
/// How long others may take to take over what this node leads.
constexpr auto kLeaveTime = std::chrono::seconds(5);
/// ... and how long nobody may lead the quorum meanwhile: an election and a little more.
constexpr auto kLeaderlessTime = std::chrono::milliseconds(1500);
constexpr auto kHandOverTime = std::chrono::seconds(1);
/// A node gives up the quorum's leadership on a mere sign of starvation at most this often.
constexpr auto kEarlyYieldInterval = std::chrono::minutes(1);
constexpr auto kPoll = std::chrono::milliseconds(10);

/// Errors that pass by themselves.
bool is_temporary(ErrorCode code) {
  return code == ErrorCode::kNotController || code == ErrorCode::kTimedOut ||
         code == ErrorCode::kReplicaNotAvailable || code == ErrorCode::kLimitReached ||
         code == ErrorCode::kNoSpace;
}

}  // namespace

BrokerLife::BrokerLife(Surroundings surroundings, Times times)
    : around_(surroundings),
      times_{std::min({times.heartbeat_interval, kLeaseTime / 3, times.session_timeout / 3}),
             times.session_timeout},
      lease_(surroundings.peers, times.session_timeout) {}

// --- Starting ---

/// Errors: kShuttingDown, or the command's.
Result<controller::CommandResult> BrokerLife::ask(const controller::Request& command) {
  auto answered = std::make_shared<std::promise<controller::CommandResult>>();
  auto answer = answered->get_future();
  around_.loop.post([this, command, answered] {
    around_.metadata.submit(command, [answered](controller::CommandResult result) {
      answered->set_value(std::move(result));
    });
  });
  while (answer.wait_for(kPoll) != std::future_status::ready) {
    if (around_.stop.requested())
      return fail(ErrorCode::kShuttingDown, "stopped before the node was ready");
  }
  auto result = answer.get();
  if (result.error) return fail(*result.error);
  return result;
}

Result<controller::CommandResult> BrokerLife::ask_until_done(const controller::Request& command,
                                                             const std::string& what) {
  std::string last;
  while (true) {
    auto result = ask(command);
    if (result || !is_temporary(result.error().code)) return result;
    around_.readiness.set_waiting("registration", result.error().message);
    if (std::exchange(last, result.error().message) != result.error().message)
      log_warn(what, {{"reason", result.error().message}});
    if (around_.stop.wait_for(kRetryPause))
      return fail(ErrorCode::kShuttingDown, "stopped before the node was ready");
  }
}

/// With a new directory the controller may still believe in the process before this one: until its
/// session is over.
Result<controller::CommandResult> BrokerLife::register_broker(
    const controller::RegisterBroker& registration) {
  const auto patience = around_.clock.now() + 2 * times_.session_timeout + std::chrono::seconds(1);
  while (true) {
    auto registered = ask_until_done(controller::Command{registration}, "not registered yet");
    const bool is_taken = !registered && registered.error().code == ErrorCode::kAlreadyExists;
    if (!is_taken || around_.clock.now() >= patience) return registered;
    around_.readiness.set_waiting("registration", registered.error().message);
    if (around_.stop.wait_for(kRetryPause))
      return fail(ErrorCode::kShuttingDown, "stopped before the node was ready");
  }
}

void BrokerLife::watch_disk() {
  const auto& image = *around_.metadata.image();
  // An older controller would refuse a heartbeat with a sync time.
  const bool compares_with_peers =
      image.version_level() >= controller::kDiskFaultsVersion && image.brokers().size() > 1;
  const auto sync_time = disk_->tick(compares_with_peers);
  // The other nodes' leases would end before a starved leader is demoted.
  const bool yields_early = disk_->looks_starved() && around_.quorum.core().is_leader() &&
                            around_.clock.now() >= next_early_yield_;
  if (yields_early) next_early_yield_ = around_.clock.now() + kEarlyYieldInterval;
  if (disk_->is_demoted() || yields_early) around_.quorum.yield_while_slow();
  session_->set_disk(sync_time, disk_->is_demoted());
}

void BrokerLife::update_lease() {
  if (!disk_) return;  // there are no shards yet
  MetadataHost& metadata = around_.metadata;
  const MonotonicTime now = around_.clock.now();
  if (const auto lease = lease_.update(metadata.voter_ids(), metadata.published_end(), now))
    metadata.publish_lease(*lease);
  const bool is_expired = lease_.is_expired(now) && session_->is_serving();
  if (std::exchange(has_reported_expiry_, is_expired) == is_expired) return;
  if (is_expired) {
    log_warn(
        "the controller is unreachable, and this node's lease has expired; it rejects produce "
        "requests for partitions that may have another leader by now",
        {});
  } else if (session_->is_serving()) {
    log_info("this node's lease is renewed", {});
  }
}

void BrokerLife::tick() {
  starvation_.on_tick(around_.clock.now(), cpu_time_of_this_thread());
  around_.quorum.avoid_demoted(controller::demoted_brokers(*around_.metadata.image()));
  if (disk_) watch_disk();
  if (!session_) return;
  update_lease();
  session_->set_unreachable(lease_.unreachable_brokers());
  if (const auto leader = around_.quorum.core().leader()) session_->set_controller(leader->id);
  session_->tick(around_.clock.now(), around_.metadata.image()->end_offset());
}

Status BrokerLife::form(const ClusterId& cluster_id) {
  around_.readiness.set_waiting("registration", "waits for the metadata quorum");
  const auto formed =
      ask_until_done(controller::Command{controller::FormCluster{cluster_id.uuid, cluster_id.text}},
                     "the metadata quorum does not answer yet");
  if (!formed && formed.error().code != ErrorCode::kAlreadyExists) return fail(formed.error());
  return {};
}

Result<controller::ImagePtr> BrokerLife::join(const controller::RegisterBroker& registration) {
  ASSIGN_OR_RETURN(const auto registered, register_broker(registration));
  std::promise<controller::ImagePtr> held;
  around_.loop.post([&] {
    begin_session(registration.broker, registered.broker_epoch);
    held.set_value(around_.metadata.hold());
  });
  return held.get_future().get();
}

void BrokerLife::submit_of_session(controller::Command command, BrokerSession::Done done) {
  const bool is_heartbeat = std::holds_alternative<controller::BrokerHeartbeat>(command.body);
  around_.metadata.submit(
      std::move(command), std::move(done),
      [this, is_heartbeat,
       asked_at = around_.clock.now()](const controller::CommandResult& result) {
        if (!is_heartbeat || result.error) return;
        if (session_)
          session_->on_response_arrived(asked_at, result.metadata_end, result.peer_sync_time);
        if (disk_) disk_->on_peer_time(result.peer_sync_time, asked_at);
      });
}

void BrokerLife::begin_session(const controller::BrokerRecord& broker, BrokerEpoch epoch) {
  session_ = std::make_unique<BrokerSession>(
      broker.id, broker.incarnation, epoch, times_.heartbeat_interval,
      BrokerSession::Exits{.submit =
                               [this](controller::Command command, BrokerSession::Done done) {
                                 submit_of_session(std::move(command), std::move(done));
                               },
                           .replaced =
                               [this](const Error& error) {
                                 log_error(
                                     "this process has lost its broker registration and exits",
                                     {{"reason", error.message}});
                                 around_.stop.request_after_failure();
                               },
                           .unfenced = [this] { unfenced_.set(); },
                           .may_stop = [this] { may_stop_.set(); },
                           .accepted =
                               [this](MonotonicTime sent_at, Offset metadata_end) {
                                 lease_.on_heartbeat(sent_at, metadata_end);
                                 update_lease();
                               }});
}

void BrokerLife::start_publishing(MetadataHost::PublishExits exits, DiskMonitor::Context disk) {
  std::promise<void> done;
  around_.loop.post([&] {
    around_.metadata.start_publishing(std::move(exits));
    disk.cpu_delay = [this, of_shards = std::move(disk.cpu_delay)] {
      return of_shards().with(starvation_.delay(around_.clock.now()));
    };
    disk_.emplace(std::move(disk), times_.heartbeat_interval);
    done.set_value();
  });
  done.get_future().wait();
}

Status BrokerLife::wait_for(const Event& event) {
  while (!event.wait_for(kPoll)) {
    if (around_.stop.requested())
      return fail(ErrorCode::kShuttingDown, "stopped before the node was ready");
  }
  return {};
}

Status BrokerLife::serve(std::vector<TopicPartitionId> incomplete) {
  around_.loop.post([this, incomplete = std::move(incomplete)]() mutable {
    session_->serve(std::move(incomplete));
    session_->tick(around_.clock.now(), around_.metadata.image()->end_offset());
  });
  RETURN_IF_ERROR(wait_for(unfenced_));
  auto published = std::make_shared<Event>();
  around_.loop.post([this, published] {
    around_.metadata.when_published([this, published] {
      update_lease();
      published->set();
    });
  });
  return wait_for(*published);
}

// --- Stopping ---

/// Whether there is no other broker to take anything over.
bool BrokerLife::is_alone() {
  std::promise<bool> alone;
  around_.loop.post([&] { alone.set_value(around_.metadata.image()->brokers().size() <= 1); });
  return alone.get_future().get();
}

/// False when nobody answered in time, or nobody leads whom to ask: the others stop too, or are cut
/// off.
bool BrokerLife::wait_to_leave() {
  const auto deadline = around_.clock.now() + kLeaveTime;
  auto last_led = around_.clock.now();
  if (around_.stop.failed() || is_alone()) return true;
  while (!may_stop_.wait_for(kPoll)) {
    std::promise<bool> led;
    around_.loop.post([&] { led.set_value(around_.quorum.core().leader().has_value()); });
    const auto now = around_.clock.now();
    if (led.get_future().get()) last_led = now;
    if (now >= deadline || now - last_led >= kLeaderlessTime) return false;
  }
  return true;
}

bool BrokerLife::leave() {
  around_.loop.post([this] {
    if (session_) session_->leave();
  });
  if (!wait_to_leave())
    log_warn("other nodes have not taken over all partitions that this node leads", {});
  const auto deadline = around_.clock.now() + kHandOverTime;
  while (around_.clock.now() < deadline) {
    std::promise<bool> leads;
    around_.loop.post([&] { leads.set_value(around_.quorum.hand_over()); });
    if (!leads.get_future().get()) break;
    std::this_thread::sleep_for(kPoll);
  }
  return may_stop_.wait_for(Duration(0)) && !is_alone();
}

}  // namespace millrace::node
