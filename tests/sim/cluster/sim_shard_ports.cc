#include "tests/sim/cluster/sim_shard_ports.h"

#include <fmt/format.h>

#include <variant>

#include "broker/groups/group_store.h"
#include "broker/mirror/mirror_limits.h"
#include "broker/record_check.h"
#include "broker/sasl/password_check.h"
#include "tests/support/free_pace.h"

namespace millrace::sim {
namespace {

/// The group store is flushed once in this many jobs. A crash loses the later writes.
constexpr std::uint64_t kFlushEvery = 20;

}  // namespace

void SimShardPorts::reply(broker::RequestId request, broker::Reply reply) {
  callbacks_.reply(request, std::move(reply));
}

void SimShardPorts::send(broker::ShardIndex to, broker::ShardMessage message) {
  callbacks_.send(to, std::move(message));
}

void SimShardPorts::write(storage::WriteOp op) {
  callbacks_.post(to_writer_.arrival(now(), hop()), [this, op = std::move(op)]() mutable {
    context_.directory.write(std::move(op));
  });
}

void SimShardPorts::run_cold(broker::ColdJob job) {
  const Duration delay = hop() + context_.random.between(0, 2'000'000) * Duration(1);
  callbacks_.post(now() + delay, [this, job = std::move(job)] {
    auto done = broker::run_cold(*context_.machine.disk, job, context_.read_memory);
    deliver_after_hop(broker::ShardMessage{std::move(done)});
  });
}

void SimShardPorts::run_compaction(broker::CompactionJob job) {
  const Duration delay = hop() + context_.random.between(0, 20'000'000) * Duration(1);
  callbacks_.post(now() + delay, [this, job = std::move(job)]() mutable {
    FreePace pace;
    auto next = job.pass->run(*context_.machine.disk, pace);
    broker::CompactionDone done{std::move(job), std::move(next)};
    deliver_after_hop(broker::ShardMessage{std::move(done)});
  });
}

void SimShardPorts::run_store(broker::GroupStoreJob job) {
  const Duration delay = hop() + context_.random.between(0, 2'000'000) * Duration(1);
  callbacks_.post(context_.store_order.arrival(now(), delay), [this, job = std::move(job)] {
    auto done = broker::run_store_job(context_.machine.groups, job);
    if (context_.random.chance(1, kFlushEvery)) context_.machine.groups.flush();
    deliver_after_hop(broker::ShardMessage{std::move(done)});
  });
}

void SimShardPorts::check_password(broker::PasswordJob job) {
  callbacks_.post(now() + hop(), [this, job = std::move(job)] {
    callbacks_.deliver(broker::ShardMessage{broker::check_password(job)});
  });
}

void SimShardPorts::check_bearer_token(broker::BearerTokenJob /*job*/) {
  CHECK_MSG(false, "no simulated listener has OAUTHBEARER");
}

void SimShardPorts::check_and_recompress(broker::RecordCheckJob job) {
  callbacks_.post(now() + hop(), [this, job = std::move(job)] {
    callbacks_.deliver(broker::ShardMessage{broker::check_and_recompress(job)});
  });
}

void SimShardPorts::release_partition(TopicPartitionId id) {
  callbacks_.post(to_writer_.arrival(now(), hop()),
                  [this, id] { context_.directory.release_partition(id); });
}

void SimShardPorts::report(const broker::ShardReport& report) {
  if (const auto* const records = std::get_if<broker::UnreadableRecords>(&report))
    on_corruption(records->error.message);
  if (const auto* const replica = std::get_if<broker::CorruptReplica>(&report))
    on_corruption(replica->reason);
  if (const auto* const message = std::get_if<broker::InconsistentMessage>(&report))
    context_.oracle.violate(
        fmt::format("node {}: {}", context_.machine.id.value(), message->reason));
}

void SimShardPorts::submit(std::uint64_t token, controller::Request request) {
  callbacks_.submit(token, std::get<controller::Command>(std::move(request)));
}

void SimShardPorts::replicate(NodeId to, broker::ReplicaMessage message) {
  if (const auto* data = std::get_if<broker::ReplicaData>(&message))
    context_.oracle.on_leads(data->id, data->leader_epoch, context_.machine.id, context_.life);
  const auto stream = streams_.find({to, broker::is_for_leader(message)});
  if (stream == streams_.end()) return;
  context_.network.send(context_.machine.id, to, stream->second, std::move(message));
}

void SimShardPorts::send_to_source(broker::SourceRequest request) {
  poll_source(std::move(request), now() + broker::kSourceFetchWait);
}

/// The source may change between serving a request and the arrival of its response.
void SimShardPorts::poll_source(broker::SourceRequest request, MonotonicTime wait_end) {
  const auto delay = [this] { return Duration(context_.random.between(100'000, 60'000'000)); };
  callbacks_.post(now() + delay(), [this, delay, wait_end, request = std::move(request)]() mutable {
    auto frame = context_.source.respond(request.frame, now() < wait_end);
    if (!frame) return poll_source(std::move(request), wait_end);
    callbacks_.post(now() + delay() / 4,
                    [this, id = request.connection, frame = std::move(*frame)] {
                      callbacks_.deliver(broker::ShardMessage{broker::SourceResponse{id, frame}});
                    });
  });
}

void SimShardPorts::send_to_bucket(std::uint64_t token, storage::ObjectRequest request) {
  callbacks_.post(now() + context_.bucket.delay(), [this, token, request = std::move(request)] {
    broker::ObjectDone done{token, context_.bucket.serve(request)};
    callbacks_.post(now() + context_.bucket.delay(), [this, done = std::move(done)] {
      callbacks_.deliver(broker::ShardMessage{done});
    });
  });
}

void SimShardPorts::deliver_after_hop(broker::ShardMessage message) {
  callbacks_.post(now() + hop(), [this, message = std::move(message)]() mutable {
    callbacks_.deliver(std::move(message));
  });
}

void SimShardPorts::on_corruption(const std::string& why) const {
  if (context_.machine.is_harmed) return;
  context_.oracle.violate(
      fmt::format("D4: nothing was done to the disk of node {}, and it reports damage: {}",
                  context_.machine.id.value(), why));
}

}  // namespace millrace::sim
