#include "node/shard/shard_host.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "controller/metadata/command.h"
#include "node/loops/post_after.h"
#include "node/loops/threads.h"
#include "node/memory/allocator.h"
#include "node/shard/charge_cold_job.h"

namespace millrace::node {
namespace {

/// The listener numbers its connections from 1.
constexpr std::uint64_t kFirstLocalConnection = 1ULL << 63;

broker::Reply local_refusal(const char* reason) {
  return {broker::Reply::Kind::kClose, {}, reason};
}

/// Moves the items into a vector of their size. `items` keeps its memory for the next turn, unless
/// a burst has made it large.
template <class Item>
std::vector<Item> take_all(std::vector<Item>& items) {
  constexpr std::size_t kKeptItemsMax = 256;
  if (items.capacity() > kKeptItemsMax) return std::exchange(items, {});
  std::vector<Item> taken(std::make_move_iterator(items.begin()),
                          std::make_move_iterator(items.end()));
  items.clear();
  return taken;
}

}  // namespace

struct ShardHost::Timer {
  explicit Timer(Loop& loop) : timer(loop.context()) {}
  boost::asio::steady_timer timer;
  MonotonicTime expiry{};
};

ShardHost::ShardHost(broker::ShardIndex index, broker::ShardConfig config, Loop& loop,
                     const Clock& clock, IoPool& pool, storage::FileSystem& files,
                     ReadThrottle& read_throttle, AwsIdentities& aws_identities)
    : index_(index),
      loop_(loop),
      clock_(clock),
      pool_(pool),
      files_(files),
      read_throttle_(read_throttle),
      read_memory_(*config.read_memory),
      sources_({loop, clock, pool, read_memory_, aws_identities,
                config.settings->text("millrace.mirror.sources.dir")},
               [this](broker::SourceResponse response) {
                 shard_->on_message(now(), {std::move(response)});
                 after_shard();
               }),
      timer_(std::make_unique<Timer>(loop)) {
  broker::ShardPorts& ports = *this;
  shard_ = std::make_unique<broker::Shard>(index, std::move(config), ports);
}

ShardHost::~ShardHost() = default;

void ShardHost::connect(Exits exits, std::vector<ShardHost*> shards) {
  exits_ = std::move(exits);
  shards_ = std::move(shards);
  outboxes_.resize(shards_.size());
}

void ShardHost::start() {
  tick();
}

void ShardHost::tick() {
  const auto at = now();
  timer_->expiry = at.mono + broker::kShardTickMax;
  if (index_.value() == 0) read_throttle_.on_tick(at.mono);  // all shards share the throttle
  // Deadlines of requests cause many more ticks, and reading the CPU time is a system call.
  if (at.mono >= next_starvation_tick_) {
    next_starvation_tick_ = at.mono + broker::kShardTickMax;
    starvation_.on_tick(at.mono, cpu_time_of_this_thread());
  }
  shard_->on_tick(at);
  after_shard();
  tick_at(timer_->expiry);
}

void ShardHost::tick_at(MonotonicTime when) {
  timer_->expiry = when;
  timer_->timer.expires_at(std::chrono::steady_clock::time_point(when.time_since_epoch()));
  timer_->timer.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    loop_.run_posted();  // see post_without_wakeup()
    tick();
  });
}

void ShardHost::on_request(broker::RequestId id, const broker::RequestContext& context,
                           SharedBytes frame) {
  shard_->on_request(now(), id, context, std::move(frame));
  after_shard();
}

void ShardHost::on_connection_closed(broker::ConnectionId connection) {
  shard_->on_connection_closed(now(), connection);
  after_shard();
}

void ShardHost::post(broker::ShardMessage message) {
  loop_.post([this, message = std::move(message)]() mutable { receive(std::move(message)); });
}

void ShardHost::post_without_wakeup(broker::ShardMessage message) {
  loop_.post_without_wakeup(
      [this, message = std::move(message)]() mutable { receive(std::move(message)); });
}

void ShardHost::post_all(std::vector<broker::ShardMessage> messages) {
  loop_.post([this, messages = std::move(messages)]() mutable {
    for (auto& message : messages) receive(std::move(message));
  });
}

void ShardHost::receive(broker::ShardMessage&& message) {
  shard_->on_message(now(), std::move(message));
  after_shard();
}

broker::ConnectionId ShardHost::post_local_request(broker::RequestContext context,
                                                   SharedBytes frame, OnLocalReply done) {
  const broker::ConnectionId connection(kFirstLocalConnection + local_request_count_++);
  loop_.post([this, connection, context = std::move(context), frame = std::move(frame),
              done = std::move(done)]() mutable {
    if (is_closed_) return std::move(done)(local_refusal("the node is stopping"));
    local_requests_[connection] = std::move(done);
    // The sequence 0 would count as an authentication with a certificate.
    on_request({connection, 1}, context, std::move(frame));
  });
  return connection;
}

void ShardHost::cancel_local_request(broker::ConnectionId connection) {
  loop_.post([this, connection] {
    end_local_request(connection, local_refusal("the request was cancelled"));
    after_shard();
  });
}

void ShardHost::end_local_request(broker::ConnectionId connection, broker::Reply reply) {
  const auto request = local_requests_.extract(connection);
  if (request.empty()) return;
  shard_->on_connection_closed(now(), connection);
  std::move(request.mapped())(std::move(reply));
}

void ShardHost::close() {
  is_closed_ = true;
  while (!local_requests_.empty())
    end_local_request(local_requests_.begin()->first, local_refusal("the node is stopping"));
  shard_->close(now());
  after_shard();
}

/// Replies leave here rather than from inside the shard: one that closes its connection makes the
/// listener call the shard.
void ShardHost::after_shard() {
  while (!replies_.empty()) {
    for (auto& [request, reply] : std::exchange(replies_, {})) {
      if (request.connection.value() >= kFirstLocalConnection) {
        end_local_request(request.connection, std::move(reply));
      } else {
        exits_.reply(request, std::move(reply));
      }
    }
  }
  const auto deadline = shard_->next_deadline();
  if (deadline && *deadline < timer_->expiry) tick_at(*deadline);
}

void ShardHost::reply(broker::RequestId request, broker::Reply reply) {
  replies_.emplace_back(request, std::move(reply));
}

void ShardHost::send(broker::ShardIndex to, broker::ShardMessage message) {
  outboxes_[to.value()].push_back(std::move(message));
  end_turn_later();
}

void ShardHost::write(storage::WriteOp op) {
  writes_.push_back(std::move(op));
  end_turn_later();
}

void ShardHost::release_partition(TopicPartitionId id) {
  released_partitions_.push_back(id);
  end_turn_later();
}

void ShardHost::run_cold(broker::ColdJob job) {
  const auto* const of_tier = std::get_if<broker::TierTask>(&job.work);
  const bool is_background = std::holds_alternative<storage::ScrubPlan>(job.work) ||
                             (of_tier != nullptr && of_tier->is_background);
  Task task = [this, job = std::move(job)] {
    auto done = broker::run_cold(files_, job, read_memory_);
    const Duration delay = charge_cold_job(read_throttle_, job, done, clock_.now());
    post_after(delay, {std::move(done)});
  };
  if (is_background) return pool_.post_background(std::move(task));
  pool_.post(std::move(task));
}

/// Any thread.
void ShardHost::post_after(Duration delay, broker::ShardMessage message) {
  if (delay == Duration(0)) return post(std::move(message));
  loop_.post([this, delay, message = std::move(message)]() mutable {
    node::post_after(loop_, delay, [this, message = std::move(message)]() mutable {
      receive(std::move(message));
    });
  });
}

void ShardHost::run_compaction(broker::CompactionJob job) {
  exits_.compact(index_, std::move(job));
}

void ShardHost::submit(std::uint64_t token, controller::Request request) {
  exits_.submit(index_, token, std::move(request));
}

void ShardHost::replicate(NodeId to, broker::ReplicaMessage message) {
  replica_messages_.emplace_back(to, std::move(message));
  end_turn_later();
}

void ShardHost::run_store(broker::GroupStoreJob job) {
  exits_.run_store(index_, std::move(job));
}

/// A check that had to wait for the CPU leaves as much time to appends before the next one begins.
void ShardHost::check_password(broker::PasswordJob job) {
  pool_.post([this, job = std::move(job)] {
    const MonotonicTime began = clock_.now();
    const Duration cpu_time = cpu_time_of_this_thread();
    broker::ShardMessage done{broker::check_password(job)};
    const Duration waited = clock_.now() - began - (cpu_time_of_this_thread() - cpu_time);
    constexpr Duration kPauseMax = std::chrono::milliseconds(100);  // one period of a CPU quota
    post_after(std::clamp(waited, Duration(0), kPauseMax), std::move(done));
  });
}

void ShardHost::check_bearer_token(broker::BearerTokenJob job) {
  exits_.validate_token(
      job.listener, std::move(job.access_token),
      [this, token = job.token](const Result<oauth::TokenIdentity>& identity) {
        using Identity = broker::BearerTokenChecked::Identity;
        post({broker::BearerTokenChecked{
            token, identity ? Result<Identity>(Identity{identity->user, identity->lifetime})
                            : Result<Identity>(fail(identity.error()))}});
      });
}

void ShardHost::check_and_recompress(broker::RecordCheckJob job) {
  const bool is_slow = job.recompression && !job.recompression->target.is_fast();
  Task task = [this, job = std::move(job)] { post({broker::check_and_recompress(job)}); };
  // Background tasks leave a thread to disk reads and syncs.
  is_slow ? pool_.post_background(std::move(task)) : pool_.post(std::move(task));
}

void ShardHost::send_to_source(broker::SourceRequest request) {
  sources_.send(std::move(request));
}

void ShardHost::close_source_connection(broker::SourceConnectionId connection) {
  sources_.close(connection);
}

void ShardHost::send_to_bucket(std::uint64_t token, storage::ObjectRequest request) {
  exits_.bucket->submit(std::move(request),
                        [this, token](Result<storage::ObjectResponse> response) {
                          post({broker::ObjectDone{token, std::move(response)}});
                        });
}

void ShardHost::return_memory() {
  pool_.post_background([] { return_freed_memory(); });
}

void ShardHost::end_turn_later() {
  if (std::exchange(end_turn_scheduled_, true)) return;
  loop_.at_end_of_turn([this] { end_turn(); });
}

void ShardHost::end_turn() {
  end_turn_scheduled_ = false;
  if (!writes_.empty()) exits_.write(take_all(writes_));
  for (const auto& id : std::exchange(released_partitions_, {})) exits_.release_partition(id);
  if (!replica_messages_.empty() && exits_.replicate) exits_.replicate(take_all(replica_messages_));
  for (std::size_t to = 0; to < outboxes_.size(); ++to) {
    std::vector<broker::ShardMessage>& outbox = outboxes_[to];
    if (outbox.empty()) continue;
    if (shards_[to] == this) {
      for (auto& message : take_all(outbox)) receive(std::move(message));
    } else if (outbox.size() == 1) {
      shards_[to]->post(std::move(outbox.front()));
      outbox.clear();
    } else {
      shards_[to]->post_all(take_all(outbox));
    }
  }
}

}  // namespace millrace::node
